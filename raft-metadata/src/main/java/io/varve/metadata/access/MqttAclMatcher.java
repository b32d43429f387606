// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import io.varve.proto.AclWords;
import io.varve.proto.MqttFilters;
import java.util.Arrays;
import java.util.regex.Pattern;

/** Matches the topic filters of ACLs, whose levels {@code %u} and {@code %c} stand for the user name and the client id. */
final class MqttAclMatcher {
    private static final String COMMON_NAME = "CN=";

    /** The attribute types with which Java begins a subject in RFC 2253 form. */
    private static final Pattern SUBJECT = Pattern.compile("(CN|OU?|C|L|ST|STREET|DC|UID|[0-9][0-9.]*)=");

    private MqttAclMatcher() {}

    /** Returns whether the ACL applies to a topic name, or to every name that a filter matches. */
    static boolean covers(AclEntry acl, String nameOrFilter, String principal, String clientId) {
        if (acl.name().indexOf('%') < 0) {
            return acl.name().equals(AclEntry.ANY) || covers(acl.name(), nameOrFilter);
        }
        String[] levels = MqttFilters.levels(acl.name());
        for (int i = 0; i < levels.length; i++) {
            boolean isUser = levels[i].equals(AclWords.MQTT_USER);
            if (isUser || levels[i].equals(AclWords.MQTT_CLIENT)) {
                levels[i] = isUser ? userName(principal) : clientId;
                if (!isLevel(levels[i], i)) {
                    // Such a value must gain nothing: it is allowed no name, and denied all that it could stand for.
                    String parent = String.join("/", Arrays.copyOf(levels, i));
                    return !acl.allows() && (i == 0 || covers(parent + "/#", nameOrFilter));
                }
            }
        }
        return covers(String.join("/", levels), nameOrFilter);
    }

    /** Names are checked for every message, and {@link MqttFilters#matches} allocates nothing. */
    private static boolean covers(String filter, String nameOrFilter) {
        return MqttFilters.hasWildcard(nameOrFilter)
                ? MqttFilters.covers(filter, nameOrFilter)
                : MqttFilters.matches(filter, nameOrFilter);
    }

    private static boolean isLevel(String value, int position) {
        return !value.isEmpty()
                && value.indexOf('/') < 0
                && !MqttFilters.hasWildcard(value)
                && !(position == 0 && value.startsWith("$"));
    }

    /** Returns the first CN of a certificate's subject (RFC 2253), or else the whole name. An anonymous client's is empty. */
    private static String userName(String principal) {
        if (principal.equals(ClientPrincipal.ANONYMOUS) || !principal.startsWith(ClientPrincipal.USER)) {
            return "";
        }
        String name = principal.substring(ClientPrincipal.USER.length());
        if (!SUBJECT.matcher(name).lookingAt()) {
            return name; // A token's subject may contain ",CN=", and must not gain the topics of that certificate.
        }
        int start = 0;
        while (start < name.length()) {
            int end = endOfAttribute(name, start);
            if (name.startsWith(COMMON_NAME, start)) {
                String value = name.substring(start + COMMON_NAME.length(), end);
                return value.indexOf('\\') < 0 ? value : value.replaceAll("\\\\(\\W)", "$1");
            }
            start = end + 1;
        }
        return name;
    }

    private static int endOfAttribute(String subject, int start) {
        int end = start;
        while (end < subject.length() && subject.charAt(end) != ',' && subject.charAt(end) != '+') {
            end += subject.charAt(end) == '\\' ? 2 : 1;
        }
        return Math.min(end, subject.length());
    }
}
