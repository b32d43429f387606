// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.group;

/**
 * The settings of a {@link MemberCore}. <i>Immutable.</i>
 *
 * @param instanceId the id of a static member; empty for none
 * @param maxPollIntervalNanos the longest allowed time between polls
 * @param joinTimeoutNanos how long a join may reach no node before poll reports a retriable failure
 */
public record MemberSettings(
        String group, String instanceId, String rack, long maxPollIntervalNanos, long joinTimeoutNanos) {}
