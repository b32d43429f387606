// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

/** The bytes per second that one principal may produce and consume on each node; 0 means no limit. <i>Immutable.</i> */
public record Quota(long produce, long consume) {

    public static final Quota NONE = new Quota(0, 0);

    /** The principal of the default quota, which applies to each user without a quota of their own. */
    public static final String DEFAULT_PRINCIPAL = ClientPrincipal.USER + AclEntry.ANY;
}
