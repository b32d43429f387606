// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Translates a regular expression of ECMA-262 into one of Java. It is read as with the flag {@code u}, as JSON Schema recommends. What only
 * Annex B allows, such as a literal brace or {@code \_}, is accepted too.
 *
 * <p>Java cannot express a backreference or a repeated group of varying length inside a lookbehind, and lacks some properties.
 * {@code Script_Extensions} is read as {@code Script}, and a group keeps its capture when an enclosing group repeats.
 */
final class EcmaPattern {
    private static final String SPACE = "\\t-\\r\\p{Zs}\\u2028\\u2029\\uFEFF";
    /** Java needs a bound for the length of a lookbehind. */
    private static final int LOOKBEHIND_REPEATS = 10_000;

    private static final Pattern GROUP = Pattern.compile("\\((?:(\\?(?::|<?[=!]))|\\?P?<([^>]+)>|(?!\\?))");
    private static final Pattern QUANTIFIER = Pattern.compile("([*+?]|\\{\\d+(?:,\\d*)?})(\\??)");
    private static final Pattern BACKREFERENCE = Pattern.compile("\\\\(?:([1-9]\\d*)|k<([^>]+)>)");
    private static final Pattern PROPERTY = Pattern.compile("([pP])\\{(?:\\w+=)?(\\w+)}");
    private static final Pattern SURROGATES =
            Pattern.compile("u(?i)(d[89ab]\\p{XDigit}{2})\\\\u(d[c-f]\\p{XDigit}{2})");
    private static final Pattern HEXADECIMAL = Pattern.compile("x\\p{XDigit}{2}|u\\p{XDigit}{4}|u\\{\\p{XDigit}+}");
    private static final Pattern OCTAL = Pattern.compile("[0-3][0-7]{0,2}|[4-7][0-7]?");
    private static final Pattern CONTROL = Pattern.compile("c[A-Za-z]");
    /** Annex B would read these as letters, which no author means. */
    private static final Pattern JAVA_ESCAPE = Pattern.compile(
            "[AGHQRVXZhz]|[pP][A-Z]|x\\{|[pP]\\{(Alnum|Blank|Cntrl|Digit|Graph|Print|Punct|Space|XDigit)}");
    /** The property names that Java spells differently. */
    private static final String ALIASES =
            " Letter=L Cased_Letter=LC Uppercase_Letter=Lu Lowercase_Letter=Ll Titlecase_Letter=Lt"
                    + " Modifier_Letter=Lm Other_Letter=Lo Mark=M Combining_Mark=M Nonspacing_Mark=Mn Spacing_Mark=Mc Enclosing_Mark=Me"
                    + " Number=N Decimal_Number=Nd digit=Nd Letter_Number=Nl Other_Number=No Punctuation=P punct=P Connector_Punctuation=Pc"
                    + " Dash_Punctuation=Pd Open_Punctuation=Ps Close_Punctuation=Pe Initial_Punctuation=Pi Final_Punctuation=Pf"
                    + " Other_Punctuation=Po Symbol=S Math_Symbol=Sm Currency_Symbol=Sc Modifier_Symbol=Sk Other_Symbol=So Separator=Z"
                    + " Space_Separator=Zs Line_Separator=Zl Paragraph_Separator=Zp Other=C Control=Cc cntrl=Cc Format=Cf Surrogate=Cs"
                    + " Private_Use=Co Unassigned=Cn Any=all Ideo=Ideographic space=White_Space ";

    private final String source;
    private final Matcher token;
    private final StringBuilder out = new StringBuilder();
    /** For each open group, its number if it captures, and otherwise the text after its parenthesis. */
    private final Deque<String> open = new ArrayDeque<>();
    /** The numbers of the groups by their numbers and names. */
    private final Map<String, String> groups = new HashMap<>();

    private final Set<String> allGroups;
    private int groupCount;
    private int position;

    private EcmaPattern(String source, Set<String> allGroups) {
        this.source = source;
        this.token = GROUP.matcher(source);
        this.allGroups = allGroups;
    }

    /** @throws IllegalArgumentException if the expression has another syntax, or Java cannot express it */
    static Pattern compile(String source) {
        // Even a later group decides whether \2 is a backreference or a character.
        var first = new EcmaPattern(source, Set.of());
        first.translate();
        // Java steps over surrogate pairs only if the expression contains one.
        return Pattern.compile("(?:" + new EcmaPattern(source, first.groups.keySet()).translate() + ")\uD800\uDC00{0}");
    }

    private String translate() {
        boolean repeatable = false;
        while (position < source.length()) {
            if (!accept(QUANTIFIER)) {
                repeatable = term();
            } else if (repeatable) {
                out.append(open.contains("?<=") || open.contains("?<!") ? bounded(token.group(1)) : token.group(1))
                        .append(token.group(2));
                repeatable = false;
            } else {
                throw invalid("nothing to repeat");
            }
        }
        return out.toString();
    }

    private static String bounded(String quantifier) {
        return quantifier.replace("*", "{0,}").replace("+", "{1,}").replace(",}", "," + LOOKBEHIND_REPEATS + "}");
    }

    /** Translates anything but a quantifier, and returns whether one may follow. */
    private boolean term() {
        int start = position;
        if (accept(GROUP)) {
            String kind = token.group(1);
            open.push(kind == null ? Integer.toString(++groupCount) : kind);
            if (kind == null) {
                groups.put(open.element(), open.element());
                groups.put(Objects.requireNonNullElse(token.group(2), open.element()), open.element());
            }
            out.append(kind == null ? "(?<g" + groupCount + ">(?:" : "(" + kind);
            return false;
        }
        if (accept(BACKREFERENCE)) {
            String name = Objects.requireNonNullElse(token.group(1), token.group(2));
            if (allGroups.contains(name)) {
                // A group that has not matched counts as empty. The group s shows whether it has.
                String group = groups.get(name);
                out.append(
                        group == null || open.contains(group)
                                ? "(?:)"
                                : "(?:\\k<g%1$s>|(?!\\k<s%1$s>))".formatted(group));
                return true;
            }
            position = start;
        }
        if (accept("\\b") || accept("\\B")) {
            // Java's own boundary knows the letters of all scripts.
            out.append(source.charAt(start + 1) == 'b' ? "(?:" : "(?!").append("(?<=\\w)(?!\\w)|(?<!\\w)(?=\\w))");
            return false;
        }
        int next = source.codePointAt(position);
        position += Character.charCount(next);
        out.append(
                switch (next) {
                    case '^', '|' -> Character.toString(next);
                    case '$' -> "\\z";
                    case '.' -> "[^\\n\\r\\u2028\\u2029]";
                    case '[' -> characterClass();
                    case '\\' -> escape();
                    case '(' -> throw invalid("unknown kind of group");
                    case ')' -> {
                        if (open.isEmpty()) {
                            throw invalid("unmatched parenthesis");
                        }
                        String group = open.pop();
                        yield group.startsWith("?") ? ")" : ")(?<s" + group + ">))";
                    }
                    default -> literal(next);
                });
        return "^|$".indexOf(next) < 0;
    }

    private String characterClass() {
        boolean negated = accept("^");
        var members = new StringBuilder();
        while (!accept("]")) {
            String first = classMember();
            members.append(first);
            if (!source.startsWith("-]", position) && accept("-")) {
                String last = classMember();
                members.append(first.startsWith("\\x") && last.startsWith("\\x") ? "-" : "\\-")
                        .append(last);
            }
        }
        return members.isEmpty() ? (negated ? "\\p{all}" : "\\P{all}") : (negated ? "[^" : "[") + members + "]";
    }

    private String classMember() {
        return accept("\\") ? escape() : literal(nextCharacter());
    }

    /** Translates what follows a backslash. */
    private String escape() {
        if (accept(JAVA_ESCAPE)) {
            throw invalid("unknown escape");
        } else if (accept(PROPERTY)) {
            return (token.group(1).equals("p") ? "[" : "[^") + property(token.group(2)) + "]";
        } else if (accept(SURROGATES)) {
            return literal(Character.toCodePoint(
                    (char) Integer.parseInt(token.group(1), 16), (char) Integer.parseInt(token.group(2), 16)));
        } else if (accept(HEXADECIMAL)) {
            return literal(Integer.parseInt(token.group().replaceAll("[xu{}]", ""), 16));
        } else if (accept(OCTAL)) {
            return literal(Integer.parseInt(token.group(), 8));
        } else if (accept(CONTROL)) {
            return literal(token.group().charAt(1) % 32);
        }
        int next = nextCharacter();
        return switch (next) {
            case 'd', 'D', 'w', 'W' -> "\\" + (char) next;
            case 's' -> "[" + SPACE + "]";
            case 'S' -> "[^" + SPACE + "]";
            case 'b', 't', 'n', 'v', 'f', 'r' -> literal('\b' + "btnvfr".indexOf(next));
            case 'c' -> throw invalid("unknown escape");
            default -> literal(next);
        };
    }

    private static String property(String name) {
        int alias = ALIASES.indexOf(" " + name + "=");
        return switch (name) {
            case "ASCII_Hex_Digit", "AHex" -> "0-9A-Fa-f";
            case "Hex_Digit", "Hex" -> "0-9A-Fa-f\\uFF10-\\uFF19\\uFF21-\\uFF26\\uFF41-\\uFF46";
            case "Regional_Indicator", "RI" -> literal(0x1F1E6) + "-" + literal(0x1F1FF);
            default -> "\\p{Is" + (alias < 0 ? name : ALIASES.substring(alias).split("[ =]", 4)[2]) + "}";
        };
    }

    private static String literal(int codePoint) {
        return "\\x{" + Integer.toHexString(codePoint) + "}";
    }

    private int nextCharacter() {
        if (position == source.length()) {
            throw invalid("unexpected end");
        }
        int next = source.codePointAt(position);
        position += Character.charCount(next);
        return next;
    }

    private boolean accept(String text) {
        boolean found = source.startsWith(text, position);
        position += found ? text.length() : 0;
        return found;
    }

    private boolean accept(Pattern pattern) {
        boolean found =
                token.usePattern(pattern).region(position, source.length()).lookingAt();
        position = found ? token.end() : position;
        return found;
    }

    private PatternSyntaxException invalid(String cause) {
        return new PatternSyntaxException(cause, source, position - 1);
    }
}
