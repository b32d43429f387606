// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.protobuf;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The names that a schema and its imports declare, and Protobuf's rules for finding one from a scope. */
final class Symbols {
    enum Kind {
        PACKAGE,
        MESSAGE,
        ENUM,
        EXTENSION
    }

    record Symbol(String name, Kind kind, String file) {}

    private final Map<String, List<Symbol>> byName = new HashMap<>();

    void add(String name, Kind kind, String file) {
        // A file is added after its imports, and its own declarations take precedence.
        byName.computeIfAbsent(name, unused -> new ArrayList<>(1)).add(0, new Symbol(name, kind, file));
    }

    /** Finds a type or an extension in the given files. The innermost scope that has the first part of the name must have all of it. */
    @Nullable
    Symbol find(String name, String scope, Set<String> files, boolean extension) {
        Predicate<Kind> wanted = kind -> extension ? kind == Kind.EXTENSION : kind == Kind.MESSAGE || kind == Kind.ENUM;
        int dot = name.indexOf('.');
        if (dot == 0) {
            return get(name.substring(1), files, wanted);
        }
        for (String outer = scope; !outer.isEmpty(); outer = parent(outer)) {
            Symbol first = dot < 0
                    ? get(join(outer, name), files, wanted)
                    : get(join(outer, name.substring(0, dot)), files, kind -> kind != Kind.EXTENSION);
            if (first != null) {
                return get(join(outer, name), files, wanted);
            }
        }
        return get(name, files, wanted);
    }

    private @Nullable Symbol get(String name, Set<String> files, Predicate<Kind> wanted) {
        for (Symbol symbol : byName.getOrDefault(name, List.of())) {
            if (wanted.test(symbol.kind()) && files.contains(symbol.file())) {
                return symbol;
            }
        }
        return null;
    }

    static String join(String scope, String name) {
        return scope.isEmpty() ? name : scope + "." + name;
    }

    static String parent(String name) {
        return name.substring(0, Math.max(0, name.lastIndexOf('.')));
    }
}
