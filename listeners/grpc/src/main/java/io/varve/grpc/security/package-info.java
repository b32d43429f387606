// SPDX-License-Identifier: Apache-2.0
/** The services for logins, users, ACLs and quotas. */
@NullMarked
package io.varve.grpc.security;

import org.jspecify.annotations.NullMarked;
