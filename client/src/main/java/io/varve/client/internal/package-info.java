/**
 * The infrastructure that producers, consumers and the admin client share: settings, connections, the metadata cache
 * and error mapping. This is not public API. gRPC is used only here and in the subpackages that communicate with nodes;
 * {@code internal.producer} and {@code internal.group} are deterministic state machines without I/O.
 */
@NullMarked
package io.varve.client.internal;

import org.jspecify.annotations.NullMarked;
