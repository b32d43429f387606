// SPDX-License-Identifier: Apache-2.0
/**
 * Authentication, authorization, quotas and the audit log, shared by all protocols. {@link
 * io.varve.broker.security.Authentication} turns a client's credentials into the {@link
 * io.varve.broker.security.Caller} that every operation takes.
 */
@NullMarked
package io.varve.broker.security;

import org.jspecify.annotations.NullMarked;
