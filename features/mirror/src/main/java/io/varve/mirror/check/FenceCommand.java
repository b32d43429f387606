// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.check;

import io.varve.metadata.image.LinkSpec;
import io.varve.mirror.api.SourceAcl;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Writes the Kafka command that denies writes to a link's topics on the source (X21). <i>Pure.</i> */
final class FenceCommand {
    private static final int TOPICS_MAX = 1_000;

    /** The patterns that an ACL can express. These characters also need no quoting in a shell. */
    private static final Pattern NAME_OR_PREFIX = Pattern.compile("[A-Za-z0-9._-]*\\*?");

    private FenceCommand() {}

    /**
     * Returns the command, or an empty string if there are no topics or too many to name. Patterns are preferred, because they also cover topics
     * that are created later.
     *
     * @param topics the selected topics, all of which have valid names
     */
    static String of(String broker, LinkSpec.Selection selection, List<String> topics) {
        boolean byPattern = selection.exclude().isEmpty()
                && selection.include().stream().allMatch(NAME_OR_PREFIX.asMatchPredicate());
        List<String> names = new ArrayList<>();
        List<String> prefixes = new ArrayList<>();
        for (String pattern : byPattern ? selection.include() : topics) {
            if (pattern.length() > 1 && pattern.endsWith("*")) {
                prefixes.add(pattern.substring(0, pattern.length() - 1));
            } else {
                names.add(pattern);
            }
        }
        if (names.size() > TOPICS_MAX) {
            return "";
        }
        var commands = new ArrayList<String>();
        if (!names.isEmpty()) {
            commands.add(command(broker, names));
        }
        if (!prefixes.isEmpty()) {
            commands.add(command(broker, prefixes) + " --resource-pattern-type prefixed");
        }
        return String.join(" && ", commands);
    }

    /** Returns a topic that no ACL names. Kafka can leave such a topic open to everyone, which the first ACL for it ends. */
    static Optional<String> firstWithoutAcl(List<String> topics, List<SourceAcl> acls) {
        Set<String> names = new HashSet<>();
        Set<String> prefixes = new HashSet<>();
        acls.stream()
                .filter(acl -> acl.resourceType().equals("TOPIC"))
                .forEach(acl -> (acl.patternType().equals("PREFIXED") ? prefixes : names).add(acl.name()));
        return topics.stream()
                .filter(topic -> !names.contains("*") && !names.contains(topic))
                .filter(topic -> IntStream.rangeClosed(1, topic.length())
                        .noneMatch(end -> prefixes.contains(topic.substring(0, end))))
                .findFirst();
    }

    private static String command(String broker, List<String> resources) {
        return "kafka-acls.sh --bootstrap-server '" + broker + "' --add --deny-principal 'User:*' --operation Write"
                + resources.stream().map(name -> " --topic '" + name + "'").collect(Collectors.joining());
    }
}
