/** An in-memory node for tests, which serves the public protocol over loopback and can inject faults. */
@NullMarked
package io.varve.client.fake;

import org.jspecify.annotations.NullMarked;
