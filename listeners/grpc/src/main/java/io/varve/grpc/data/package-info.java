// SPDX-License-Identifier: Apache-2.0
/** The services that produce and consume records. */
@NullMarked
package io.varve.grpc.data;

import org.jspecify.annotations.NullMarked;
