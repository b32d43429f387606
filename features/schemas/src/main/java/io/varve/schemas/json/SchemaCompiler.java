// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.json;

import static io.varve.proto.JsonSchemaKeywords.TIME_FORMATS;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import io.varve.schemas.json.Subschema.Constant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Translates every draft into {@link Subschema}s. It accepts invalid keywords, because another registry may have stored them. */
final class SchemaCompiler {
    private static final int LINKS = 200_000;
    private static final int FINGERPRINT_LEVELS = 4;
    private static final int CHARACTERS_PER_LINK = 32;
    private static final Pattern NUMERIC =
            Pattern.compile("(min|max)(imum|Length|Items|Properties|Contains)|exclusive(Min|Max)imum|multipleOf");
    /** The keywords with which it depends on the value which properties and items count as evaluated. */
    private static final List<String> CONDITIONAL =
            List.of("anyOf", "oneOf", "if", "dependentSchemas", "contains", "$dynamicRef", Subschema.UNKNOWN);

    private final Budget links =
            new Budget(LINKS, "resolving the references takes more than " + LINKS + " steps; simplify the schema");
    private final SchemaIndex index;
    private final boolean strict;
    private final IdentityHashMap<JsonNode, Subschema> compiled = new IdentityHashMap<>();
    private final List<Subschema> all = new ArrayList<>();
    /** A chain of references can be longer than the stack allows. */
    private final Deque<JsonNode> pending = new ArrayDeque<>();

    private SchemaCompiler(SchemaIndex index, boolean strict) {
        this.index = index;
        this.strict = strict;
    }

    /** @param strict whether the result is for a strict {@link Comparison} */
    static Subschema compile(JsonNode document, Map<String, String> dependencies, boolean strict) {
        var compiler = new SchemaCompiler(new SchemaIndex(document, dependencies), strict);
        Subschema root = compiler.subschema(document);
        while (!compiler.pending.isEmpty()) {
            compiler.translate(compiler.pending.remove());
        }
        compiler.all.forEach(compiler::replaceUnevaluated);
        for (int level = 0; level < FINGERPRINT_LEVELS; level++) {
            int[] hashes = compiler.all.stream()
                    .mapToInt(schema -> hash(schema.keywords))
                    .toArray();
            for (int i = 0; i < hashes.length; i++) {
                compiler.all.get(i).fingerprint = hashes[i];
            }
        }
        return root;
    }

    private Subschema subschema(JsonNode json) {
        links.spend(1);
        if (json.isBoolean()) {
            return json.asBoolean() ? Subschema.ANYTHING : Subschema.NOTHING;
        }
        if (!json.isObject()) {
            return Subschema.of(Subschema.UNKNOWN, literal(json));
        }
        return json.isEmpty()
                ? Subschema.ANYTHING
                : compiled.computeIfAbsent(json, unused -> {
                    pending.add(json);
                    return new Subschema();
                });
    }

    private void translate(JsonNode json) {
        Subschema schema = Objects.requireNonNull(compiled.get(json));
        all.add(schema);
        schema.hasDefault = json.has("default");
        Draft draft = index.draft(json);
        boolean onlyReference = json.has("$ref") && !draft.since(Draft.V2019);
        List<Subschema> allOf = new ArrayList<>();
        for (String keyword :
                json.propertyStream().map(Map.Entry::getKey).sorted().toList()) {
            if (draft.has(keyword) && (!onlyReference || keyword.equals("$ref"))) {
                if (isWellFormed(keyword, json.get(keyword))) {
                    translateKeyword(json, keyword, schema.keywords, allOf);
                } else {
                    allOf.add(Subschema.of(Subschema.UNKNOWN, keyword + literal(json.get(keyword))));
                }
            }
        }
        if (!allOf.isEmpty()) {
            schema.keywords.put("allOf", List.copyOf(allOf));
        }
        // From 2019-09, a format is only an annotation.
        if (strict && schema.has("format") && !(index.statesDraft(json) && draft.since(Draft.V2019))) {
            boolean local = !index.statesDraft(json)
                    && TIME_FORMATS.contains(json.get("format").asText());
            schema.keywords.put(Subschema.ENFORCED_FORMAT, literal(json.get("format")));
            if (!local) {
                schema.keywords.put(Subschema.EXACT_FORMAT, literal(json.get("format")));
            }
        }
    }

    private static boolean isWellFormed(String keyword, JsonNode value) {
        return switch (keyword) {
            case "allOf", "anyOf", "oneOf", "prefixItems", "enum", "required" -> value.isArray();
            case "properties", "patternProperties", "dependencies", "dependentSchemas" -> value.isObject();
            case "dependentRequired" -> value.isObject() && value.valueStream().allMatch(JsonNode::isArray);
            case "type" ->
                names(value).stream().allMatch(name -> Stream.of(Kind.values()).anyMatch(kind -> kind.belongsTo(name)));
            case "multipleOf" -> value.decimalValue().signum() > 0;
            case "exclusiveMinimum", "exclusiveMaximum" -> value.isNumber() || value.isBoolean();
            default -> !NUMERIC.matcher(keyword).matches() || value.isNumber();
        };
    }

    private void translateKeyword(JsonNode json, String keyword, Map<String, Object> out, List<Subschema> allOf) {
        JsonNode value = json.get(keyword);
        switch (keyword) {
            case "$ref", "$recursiveRef", "$dynamicRef" -> allOf.add(reference(json, keyword));
            case "allOf" -> allOf.addAll(list(value));
            case "anyOf", "oneOf", "prefixItems" -> out.put(keyword, list(value));
            case "not",
                    "if",
                    "then",
                    "else",
                    "contains",
                    "additionalProperties",
                    "propertyNames",
                    "unevaluatedProperties",
                    "unevaluatedItems" -> out.put(keyword, subschema(value));
            case "properties", "patternProperties" -> out.put(keyword, map(value, this::subschema));
            case "dependencies", "dependentRequired", "dependentSchemas" -> {
                Map<String, Subschema> implied =
                        map(value, each -> each.isArray() ? Subschema.of("required", names(each)) : subschema(each));
                allOf.add(Subschema.of("dependentSchemas", implied));
            }
            case "items" -> {
                out.put(value.isArray() ? "prefixItems" : keyword, value.isArray() ? list(value) : subschema(value));
                if (value.isArray() && json.has("additionalItems")) {
                    out.put(keyword, subschema(json.get("additionalItems")));
                }
            }
            case "type" -> {
                Set<Kind> kinds = EnumSet.allOf(Kind.class);
                kinds.removeIf(kind -> names(value).stream().noneMatch(kind::belongsTo));
                out.put(keyword, kinds);
            }
            case "const", "enum" -> {
                Set<Constant> constants = keyword.equals("const")
                        ? Set.of(constant(value))
                        : new LinkedHashSet<>(
                                value.valueStream().map(this::constant).toList());
                if (out.putIfAbsent("enum", constants) != null) {
                    allOf.add(Subschema.of("enum", constants));
                }
            }
            case "required" -> out.put(keyword, names(value));
            case "minimum", "maximum" -> {
                String exclusive = keyword.equals("minimum") ? "exclusiveMinimum" : "exclusiveMaximum";
                out.put(json.path(exclusive).booleanValue() ? exclusive : keyword, value.decimalValue());
            }
            case "pattern", "format", "contentEncoding", "contentMediaType", "uniqueItems" -> {
                if (!value.equals(BooleanNode.FALSE)) {
                    out.put(keyword, literal(value));
                }
            }
            default -> {
                if (value.isNumber() && NUMERIC.matcher(keyword).matches()) {
                    out.put(keyword, value.decimalValue());
                }
            }
        }
    }

    private Subschema reference(JsonNode from, String keyword) {
        String reference = from.get(keyword).asText();
        List<JsonNode> rivals = index.rivals(from, reference);
        if (!rivals.isEmpty()) {
            // Only a stored schema can be ambiguous. A change in any of the targets may matter.
            return Subschema.of(
                    Subschema.UNKNOWN,
                    List.of(reference, rivals.stream().map(this::subschema).toList()));
        }
        JsonNode target = index.resolve(from, reference);
        if (target == null) {
            return Subschema.of(Subschema.UNKNOWN, reference);
        }
        List<JsonNode> candidates = index.dynamicTargets(reference);
        if (keyword.equals("$ref") || candidates.size() < 2) {
            return subschema(target);
        }
        return Subschema.of(
                "$dynamicRef",
                Stream.concat(Stream.of(target), candidates.stream())
                        .map(this::subschema)
                        .toList());
    }

    /** Where the evaluated names are fixed, as when a schema extends another and closes it, the plain keywords say the same. */
    private void replaceUnevaluated(Subschema schema) {
        if (!schema.has("unevaluatedProperties") && !schema.has("unevaluatedItems")) {
            return;
        }
        Set<Subschema> parts = schema.parts(links);
        if (parts.stream().anyMatch(part -> CONDITIONAL.stream().anyMatch(part::has))) {
            return;
        }
        if (parts.size() == 1 && schema.has("unevaluatedItems")) {
            schema.keywords.putIfAbsent("items", schema.keywords.remove("unevaluatedItems"));
        }
        Object rest = schema.keywords.remove("unevaluatedProperties");
        if (rest != null
                && parts.stream()
                        .noneMatch(part -> part.has("additionalProperties") || part.has("unevaluatedProperties"))) {
            schema.keywords.put("additionalProperties", rest);
            for (String keyword : List.of("properties", "patternProperties")) {
                Map<String, Subschema> evaluated = new LinkedHashMap<>(schema.map(keyword));
                for (Subschema part : parts) {
                    links.spend(part.map(keyword).size());
                    part.map(keyword).keySet().forEach(name -> evaluated.putIfAbsent(name, Subschema.ANYTHING));
                }
                schema.keywords.put(keyword, evaluated);
            }
        }
    }

    /** A reference may lead into a literal, which is then copied once for each of its levels (R11). */
    private String literal(JsonNode value) {
        String canonical = Literals.canonical(value);
        links.spend(canonical.length() / CHARACTERS_PER_LINK);
        return canonical.intern();
    }

    private Constant constant(JsonNode value) {
        Constant constant = Constant.of(value);
        links.spend(constant.canonical().length() / CHARACTERS_PER_LINK);
        return constant;
    }

    private List<Subschema> list(JsonNode array) {
        return array.valueStream().map(this::subschema).toList();
    }

    private static Map<String, Subschema> map(JsonNode object, Function<JsonNode, Subschema> translation) {
        Map<String, Subschema> map = new LinkedHashMap<>();
        object.forEachEntry((name, value) -> map.put(name.intern(), translation.apply(value)));
        return map;
    }

    /** Strings are interned so that comparing two equal ones is one step, however long they are. */
    private static Set<String> names(JsonNode value) {
        return new LinkedHashSet<>((value.isArray() ? value.valueStream() : Stream.of(value))
                .map(name -> name.asText().intern())
                .toList());
    }

    private static int hash(Object value) {
        return switch (value) {
            case Map<?, ?> map ->
                map.entrySet().stream()
                        .mapToInt(each -> (each.getKey().hashCode() ^ hash(each.getValue())) * 1_000_003)
                        .sum();
            case List<?> list -> list.stream().mapToInt(SchemaCompiler::hash).sum();
            case Subschema schema -> schema.fingerprint;
            default -> value.hashCode();
        };
    }
}
