// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * Something that a check, a comparison or a link has found. Its text may come from the source. <i>Immutable.</i>
 *
 * @param reason a code for programs
 * @param subject what is affected, such as {@code topic=orders}; may be empty
 * @param nextStep what the operator should do; may be empty
 */
public record MirrorFinding(String reason, String subject, String message, String nextStep) {}
