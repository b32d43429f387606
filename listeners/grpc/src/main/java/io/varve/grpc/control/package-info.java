// SPDX-License-Identifier: Apache-2.0
/** The services of {@code varve.v1} that carry no records: administration, metadata and groups. */
@NullMarked
package io.varve.grpc.control;

import org.jspecify.annotations.NullMarked;
