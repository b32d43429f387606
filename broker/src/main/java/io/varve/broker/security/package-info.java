// SPDX-License-Identifier: Apache-2.0
/** Authentication, authorization, quotas and the audit log, for every protocol. */
@NullMarked
package io.varve.broker.security;

import org.jspecify.annotations.NullMarked;
