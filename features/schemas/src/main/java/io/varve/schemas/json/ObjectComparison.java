// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.json;

import io.varve.schemas.json.Problem.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The part of a {@link Comparison} that judges the keywords about properties. */
record ObjectComparison(Comparison comparison) {
    private static final String OPEN =
            "is declared in %1$s, but %2$s has an open content model and allows any value there; set \"additionalProperties\": false to add optional properties, which needs the compatibility level NONE once";
    private static final String CLOSED =
            "is allowed by %2$s, but %1$s has a closed content model without it; declare it in both as an optional property";
    private static final String DEFAULTED =
            "is required by %1$s, but not by %2$s, and a value without it is invalid because validation does not apply the default; make it optional";

    List<Problem> required(Subschema reader, Written written, Path path) {
        Set<String> present = written.names(Subschema::required);
        return Problem.inEach(reader.required(), name -> {
            Subschema property = reader.map("properties").getOrDefault(name, Subschema.ANYTHING);
            if (present.contains(name)) {
                return List.of();
            }
            if (property.hasDefault || property.parts(written.steps()).stream().anyMatch(part -> part.hasDefault)) {
                return comparison.isStrict() ? path.property(name).problem(DEFAULTED) : List.of();
            }
            return path.property(name)
                    .problem(
                            "is required by %1$s, but not by %2$s; require it in both or in neither, or give it a default");
        });
    }

    List<Problem> properties(Subschema reader, Written written, Path path) {
        Set<String> declared = declared(written);
        return Problem.inEach(reader.map("properties").entrySet(), property -> {
            Path place = path.property(property.getKey());
            Written values = written.property(property.getKey());
            List<Problem> problems = comparison.descend(property.getValue(), values, place);
            boolean open = !declared.contains(property.getKey())
                    && values.parts().isEmpty()
                    && values.unions().isEmpty();
            return open && !problems.isEmpty() ? place.problem(OPEN) : problems;
        });
    }

    List<Problem> patterns(Subschema reader, Written written, Path path) {
        return Problem.inEach(reader.map("patternProperties").entrySet(), entry -> {
            String pattern = entry.getKey();
            Written matching =
                    written.children(part -> part.map("patternProperties").getOrDefault(pattern, Subschema.ANYTHING));
            List<Problem> problems = comparison.descend(entry.getValue(), matching, path.property(pattern));
            if (problems.isEmpty() || !matching.parts().isEmpty()) {
                return problems;
            }
            // The pattern is new, so it must accept each property that it may match.
            Written unnamed = written.unnamedProperties(
                    part -> unnamed(part, other -> NameMatch.mayOverlap(pattern, other, written.steps())));
            return Problem.both(
                    comparison.descend(entry.getValue(), unnamed, path.property(pattern)),
                    Problem.inEach(
                            declared(written),
                            name -> NameMatch.of(pattern, name, written.steps()) == NameMatch.NO
                                    ? List.of()
                                    : comparison.descend(
                                            entry.getValue(), written.property(name), path.property(name))));
        });
    }

    List<Problem> additional(Subschema reader, Written written, Path path) {
        Subschema additional = reader.child("additionalProperties");
        boolean closed = additional.kinds().isEmpty();
        Set<String> patterns = reader.map("patternProperties").keySet();
        // A name that matches one of the reader's patterns is not additional.
        Function<Subschema, List<Subschema>> others = part -> unnamed(part, pattern -> !patterns.contains(pattern));
        List<Problem> named = Problem.inEach(declared(written), name -> {
            if (reader.map("properties").containsKey(name)
                    || patterns.stream()
                            .anyMatch(pattern -> NameMatch.of(pattern, name, written.steps()) == NameMatch.YES)) {
                return List.of();
            }
            List<Problem> problems = comparison.descend(additional, written.property(name), path.property(name));
            return closed && !problems.isEmpty() ? path.property(name).problem(CLOSED) : problems;
        });
        List<Problem> rest = comparison.descend(additional, written.unnamedProperties(others), path.property("*"));
        return Problem.both(
                named,
                closed && !rest.isEmpty()
                        ? path.problem(
                                "may have additional properties in %2$s, but not in %1$s; changing the content model needs the compatibility level NONE once")
                        : rest);
    }

    List<Problem> dependencies(Subschema reader, Written written, Path path) {
        return Problem.inEach(reader.map("dependentSchemas").entrySet(), dependency -> {
            String name = dependency.getKey();
            Written present = written;
            for (Subschema part : written.parts()) {
                present = present.and(part.map("dependentSchemas").getOrDefault(name, Subschema.ANYTHING));
            }
            boolean holds = written.property(name).kinds().isEmpty()
                    || comparison.compare(dependency.getValue(), present, path).isEmpty();
            return holds
                    ? List.of()
                    : path.property(name)
                            .problem("has stricter dependencies in %1$s than in %2$s; leave them unchanged");
        });
    }

    private static Set<String> declared(Written written) {
        return written.names(part -> part.map("properties").keySet());
    }

    /** Returns the subschemas that may apply to a property that the schema does not name. */
    private static List<Subschema> unnamed(Subschema schema, Predicate<String> mayMatch) {
        Stream<Subschema> patterns = schema.map("patternProperties").entrySet().stream()
                .filter(each -> mayMatch.test(each.getKey()))
                .map(Map.Entry::getValue);
        return Stream.concat(patterns, Stream.of(schema.child("additionalProperties")))
                .toList();
    }
}
