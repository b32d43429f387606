// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.json;

import io.varve.schemas.json.Subschema.Constant;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What is known about the values that a writer may put in one place. Forgetting a constraint is safe: it can only cause a refusal.
 *
 * @param parts a value satisfies all of these
 * @param unions a value satisfies at least one member of each
 * @param constants all possible values, if the schema lists them
 */
record Written(
        Set<Subschema> parts,
        List<List<Subschema>> unions,
        Set<Kind> kinds,
        @Nullable Set<Constant> constants,
        Budget steps) {
    static Written anything(Budget steps) {
        return new Written(Set.of(), List.of(), EnumSet.allOf(Kind.class), null, steps);
    }

    /** The cost of copying or searching this description. */
    int size() {
        return 1 + parts.size() + unions.size() + (constants == null ? 0 : constants.size());
    }

    Written and(Subschema schema) {
        if (schema.keywords.isEmpty()) {
            return this;
        }
        steps.spend(size());
        Set<Subschema> allParts = new LinkedHashSet<>(parts);
        List<List<Subschema>> allUnions = new ArrayList<>(unions);
        Set<Kind> common = EnumSet.copyOf(kinds);
        Set<Constant> listed = constants;
        for (Subschema part : schema.parts(steps)) {
            if (allParts.add(part)) {
                steps.spend(part.constants().size()
                        + part.list("anyOf").size()
                        + part.list("oneOf").size());
                Stream.of("anyOf", "oneOf").filter(part::has).forEach(keyword -> allUnions.add(part.list(keyword)));
                common.retainAll(part.has("not") && part.child("not").keywords.isEmpty() ? Set.of() : part.kinds());
                if (part.has("enum")) {
                    listed = listed == null
                            ? part.constants()
                            : new LinkedHashSet<>(listed.stream()
                                    .filter(part.constants()::contains)
                                    .toList());
                }
            }
        }
        return new Written(allParts, allUnions, kinds, listed, steps).only(common);
    }

    Written only(Set<Kind> wanted) {
        Set<Kind> common = EnumSet.copyOf(kinds);
        common.retainAll(wanted);
        if (constants == null) {
            return new Written(parts, unions, common, null, steps);
        }
        Set<Constant> listed = new LinkedHashSet<>(
                constants.stream().filter(each -> common.contains(each.kind())).toList());
        common.retainAll(listed.stream().map(Constant::kind).toList());
        return new Written(parts, unions, common, listed, steps);
    }

    /** Divides the values by type, or else one by one. The result is empty if they cannot be divided. */
    List<Written> cases() {
        if (kinds.size() > 1) {
            return kinds.stream().map(kind -> only(Set.of(kind))).toList();
        }
        return constants == null || constants.size() < 2
                ? List.of()
                : constants.stream()
                        .map(each -> new Written(parts, unions, kinds, Set.of(each), steps))
                        .toList();
    }

    /** Returns the values of one member of the first union. */
    Written choosing(Subschema member) {
        return new Written(parts, unions.subList(1, unions.size()), kinds, constants, steps).and(member);
    }

    /** Returns the values that satisfy one child of every part. */
    Written children(Function<Subschema, Subschema> child) {
        steps.spend(parts.size());
        Written result = anything(steps);
        for (Subschema part : parts) {
            result = result.and(child.apply(part));
        }
        return result;
    }

    Written property(String name) {
        Written result = children(part -> part.map("properties").getOrDefault(name, Subschema.ANYTHING));
        for (Subschema part : parts) {
            boolean declared = part.map("properties").containsKey(name);
            List<Subschema> possible = new ArrayList<>(List.of(part.child("additionalProperties")));
            for (var pattern : part.map("patternProperties").entrySet()) {
                NameMatch match = NameMatch.of(pattern.getKey(), name, steps);
                if (match == NameMatch.YES) {
                    declared = true;
                    result = result.and(pattern.getValue());
                } else if (match == NameMatch.UNKNOWN) {
                    possible.add(pattern.getValue());
                }
            }
            result = declared ? result : result.andAnyOf(possible);
        }
        return result;
    }

    /** Returns the values of the properties that no part names, given the subschemas that each part may apply to them. */
    Written unnamedProperties(Function<Subschema, List<Subschema>> possible) {
        Written result = anything(steps);
        for (Subschema part : parts) {
            steps.spend(1 + part.map("patternProperties").size());
            result = result.andAnyOf(possible.apply(part));
        }
        return result;
    }

    private Written andAnyOf(List<Subschema> members) {
        if (members.size() == 1) {
            return and(members.get(0));
        }
        steps.spend(size());
        return new Written(
                parts, Stream.concat(unions.stream(), Stream.of(members)).toList(), kinds, constants, steps);
    }

    Set<String> names(Function<Subschema, Set<String>> ofPart) {
        Set<String> names = new LinkedHashSet<>();
        for (Subschema part : parts) {
            steps.spend(1 + ofPart.apply(part).size());
            names.addAll(ofPart.apply(part));
        }
        return names;
    }

    Stream<BigDecimal> numbers(String keyword) {
        return parts.stream().map(part -> part.number(keyword)).filter(Objects::nonNull);
    }

    /** Returns true if a type, a constant or a discriminating property shows that the schema accepts none of these values. */
    boolean excludes(Subschema schema) {
        Written both = and(schema);
        return both.kinds.isEmpty()
                || (both.kinds.equals(Set.of(Kind.OBJECT))
                        && both.names(Subschema::required).stream()
                                .anyMatch(name -> both.property(name).kinds.isEmpty()));
    }
}
