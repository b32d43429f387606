// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/**
 * The names that clients authenticate as, without {@code User:}. ACLs and quotas compare them as exact text. A certificate's name is its
 * subject as Java writes it (RFC 2253), which other tools print with spaces, slashes or in the opposite order. A mapped certificate, and
 * an access token with its prefix, such as {@code oidc:jane}, can have almost any other name.
 */
public final class PrincipalNames {
    private static final String KEYS =
            "CN|OU?|C|L|ST?|STREET|DC|UID|SN|GN|title|postalCode|emailAddress|serialNumber|\\d+(?:\\.\\d+)+";
    private static final Pattern LABEL = Pattern.compile("(?i)^(subject ?[=:]|owner:) *");
    private static final Pattern SUBJECT = Pattern.compile("(?is)/?(" + KEYS + ") *=.*");
    private static final Pattern SPACED_EQUALS = Pattern.compile("[\\w.]+ += .*");
    private static final Pattern ATTRIBUTE = Pattern.compile("(?:\"(?:\\\\.|[^\"\\\\])*+\"|\\\\.|[^,\\\\])++");
    private static final Pattern GROUP = Pattern.compile("(?i)group *:");
    private static final Pattern OTHER_TYPE = Pattern.compile("(?i)(user|role) *:");
    private static final Pattern SUBJECT_MISSING = Pattern.compile("\\w+:( .*)?");
    private static final Pattern WILDCARD_VALUE = Pattern.compile("=\\*(,|$)");

    /** Java writes any other attribute as the bytes of its encoding, which the printed text does not reveal. */
    private static final Set<String> CONVERTIBLE =
            Set.of("CN", "O", "OU", "C", "L", "ST", "S", "STREET", "DC", "UID", "EMAILADDRESS", "SERIALNUMBER");

    private static final String ASK = "`varve user whoami` with the certificate prints its name";

    private PrincipalNames() {}

    /** Returns why no client has this name, unless a user with a password was created under it; empty if a client may have it. */
    public static Optional<String> problem(String name) {
        if (name.equals("*")) {
            return Optional.empty();
        }
        if (isSubject(name)) {
            if (!canonical(name).equals(Optional.of(name))) {
                return Optional.of("a certificate subject must be in RFC 2253 form, such as CN=billing,O=Acme");
            }
            return WILDCARD_VALUE.matcher(name).find()
                    ? Optional.of("a certificate subject has no wildcards")
                    : Optional.empty();
        }
        if (name.contains("*")) {
            return Optional.of("a principal is one name or * alone, never a pattern");
        }
        if (GROUP.matcher(name).lookingAt()) {
            return Optional.of(
                    "a group of an access token has permissions only as a member of a role (`varve role add`)");
        }
        if (OTHER_TYPE.matcher(name).lookingAt()) {
            return Optional.of("the name of a user does not begin with User: or Role:");
        }
        boolean isPlain =
                !name.isEmpty() && name.equals(name.strip()) && name.chars().noneMatch(Character::isISOControl);
        if (isPlain && SUBJECT_MISSING.matcher(name).matches()) {
            return Optional.of("the subject of an access token follows its prefix directly, as in oidc:jane");
        }
        return isPlain || (!name.isEmpty() && canonical(name).equals(Optional.of(name)))
                ? Optional.empty()
                : Optional.of("a user name is not empty, and has no control characters and no spaces at its ends");
    }

    /** Whether the name is a subject with the label, slashes or spaces that OpenSSL and keytool print. */
    public static boolean isPrintedSubject(String name) {
        return isSubject(name)
                && (name.startsWith("/")
                        || name.contains(" ")
                        || LABEL.matcher(name).find())
                && !canonical(name).equals(Optional.of(name));
    }

    /**
     * Converts a printed subject to the name of its certificate. Any other name is only stripped.
     *
     * @throws IllegalArgumentException if the text does not determine the name; the message says what to write instead
     */
    public static String normalize(String printed) {
        String text = printed.strip();
        if (!isSubject(text) || canonical(text).equals(Optional.of(text))) {
            return text;
        }
        String subject = LABEL.matcher(text).replaceFirst("");
        boolean hasSlashes = subject.startsWith("/");
        List<String> attributes = hasSlashes ? betweenSlashes(subject) : betweenCommas(subject);
        String same = join(attributes);
        if (attributes.size() == 1) {
            return same;
        }
        boolean hasSpaces = attributes.get(1).startsWith(" ");
        Collections.reverse(attributes);
        String reversed = join(attributes);
        String label = text.substring(0, text.length() - subject.length()).toLowerCase(Locale.ROOT);
        // OpenSSL prints the attributes in the opposite order, except with -nameopt RFC2253, which has no spaces.
        if (hasSlashes || SPACED_EQUALS.matcher(subject).matches() || (hasSpaces && label.startsWith("subject"))) {
            return reversed;
        }
        if (hasSpaces && label.isEmpty()) {
            throw new IllegalArgumentException("write " + AclWords.shell(reversed) + " if OpenSSL printed it, and "
                    + AclWords.shell(same) + " otherwise; " + ASK);
        }
        return same;
    }

    private static boolean isSubject(String name) {
        return SUBJECT.matcher(LABEL.matcher(name.strip()).replaceFirst("")).matches();
    }

    private static List<String> betweenCommas(String subject) {
        return new ArrayList<>(
                ATTRIBUTE.matcher(subject).results().map(MatchResult::group).toList());
    }

    private static List<String> betweenSlashes(String subject) {
        List<String> attributes = new ArrayList<>();
        for (String attribute : subject.substring(1).split("(?<!\\\\)/(?=[\\w.]+=)", -1)) {
            attributes.add(attribute.replace("\\/", "/").replace("\\x", "\\").replaceAll("[,;<>\"]", "\\\\$0"));
        }
        return attributes;
    }

    private static String join(List<String> attributes) {
        for (String attribute : attributes) {
            String key = attribute.replaceFirst("(?s)=.*", "").strip();
            if (!CONVERTIBLE.contains(key.toUpperCase(Locale.ROOT)) && !attribute.contains("=#")) {
                throw new IllegalArgumentException("the attribute " + key + " cannot be converted from text; " + ASK);
            }
        }
        return canonical(String.join(",", attributes))
                // The order within a multi-valued attribute depends on the encoding too.
                .filter(name -> !name.replaceAll("\\\\.", "").contains("+"))
                .orElseThrow(() -> new IllegalArgumentException(ASK));
    }

    private static Optional<String> canonical(String subject) {
        try {
            return Optional.of(new X500Principal(subject).getName());
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
