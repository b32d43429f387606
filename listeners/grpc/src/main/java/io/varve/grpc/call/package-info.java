// SPDX-License-Identifier: Apache-2.0
/** What every public gRPC call passes through: authentication, metrics and the mapping of failures. */
@NullMarked
package io.varve.grpc.call;

import org.jspecify.annotations.NullMarked;
