// SPDX-License-Identifier: Apache-2.0
/** The handlers of requests that manage SCRAM credentials, ACLs and client quotas. */
@NullMarked
package io.varve.kafka.security;

import org.jspecify.annotations.NullMarked;
