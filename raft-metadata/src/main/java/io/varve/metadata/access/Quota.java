// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

/** Bytes in a second that one principal may move through each node; 0 for no limit. *Immutable.* */
public record Quota(long produce, long consume) {

    public static final Quota NONE = new Quota(0, 0);

    /** Whose quota counts for each who has none of their own. */
    public static final String EVERYBODY = ClientPrincipal.USER + AclEntry.ANY;
}
