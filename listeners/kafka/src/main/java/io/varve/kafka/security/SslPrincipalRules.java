// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.security;

import java.io.IOException;
import java.util.Optional;
import java.util.regex.PatternSyntaxException;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** Evaluates {@code ssl.principal.mapping.rules} with Kafka's own class, so that migrated ACLs keep matching. <i>Immutable.</i> */
public final class SslPrincipalRules {
    private final SslPrincipalMapper mapper;

    /** @throws IllegalArgumentException if the text is invalid; the message continues a sentence that begins with the setting's name */
    public SslPrincipalRules(String rules) {
        try {
            mapper = SslPrincipalMapper.fromRules(rules);
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(
                    "has the invalid regular expression " + e.getPattern() + ": " + e.getDescription(), e);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "must be a list of DEFAULT and RULE:PATTERN/REPLACEMENT/[LU]: " + e.getMessage(), e);
        }
    }

    /** Returns the name of a subject; empty if no rule applies, or if its replacement names a group that the pattern lacks. */
    public Optional<String> name(String subject) {
        try {
            return Optional.of(mapper.getName(subject));
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
            return Optional.empty();
        }
    }
}
