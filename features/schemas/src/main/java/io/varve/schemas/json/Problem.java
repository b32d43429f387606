// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.json;

import io.varve.schemas.format.SchemaLimits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A reason why a reader refuses a writer's value. Most are discarded when another alternative fits, so the text is built only at the end.
 *
 * @param template a format whose arguments are the reader's name, the writer's name, and the details
 */
record Problem(Path path, String template, List<Object> details) {
    /** A place in a value, such as {@code $.lines[*].price}. */
    record Path(@Nullable Path parent, String separator, String name) {
        static final Path ROOT = new Path(null, "", "$");

        Path property(String property) {
            return new Path(this, ".", property);
        }

        Path item(Object index) {
            return new Path(this, "", "[" + index + "]");
        }

        List<Problem> problem(String template, Object... details) {
            return List.of(new Problem(this, template, List.of(details)));
        }

        String text() {
            Deque<String> segments = new ArrayDeque<>();
            for (Path path = this; path != null; path = path.parent) {
                segments.push(path.separator + Literals.shown(path.name));
            }
            return String.join("", segments);
        }
    }

    /** Returns the first problems that a check finds in the items. */
    static <T> List<Problem> inEach(Iterable<T> items, Function<T, List<Problem>> check) {
        List<Problem> problems = new ArrayList<>();
        for (T item : items) {
            problems.addAll(check.apply(item));
            if (problems.size() >= SchemaLimits.PROBLEMS) {
                return problems.subList(0, SchemaLimits.PROBLEMS);
            }
        }
        return problems;
    }

    static List<Problem> both(List<Problem> first, List<Problem> second) {
        return inEach(List.of(first, second), Function.identity());
    }

    String text(String readerName, String writerName) {
        Object[] arguments = Stream.concat(
                        Stream.of(readerName, writerName),
                        details.stream().map(each -> Literals.shown(each.toString())))
                .toArray();
        return (path.parent == null ? "the value" : Literals.shown(path.text())) + " " + template.formatted(arguments);
    }
}
