// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import com.google.common.base.Suppliers;
import com.networknt.schema.SchemaException;
import com.networknt.schema.regex.RegularExpression;
import com.networknt.schema.regex.RegularExpressionFactory;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.mozilla.javascript.Context;
import org.mozilla.javascript.ContextFactory;
import org.mozilla.javascript.EcmaError;
import org.mozilla.javascript.Scriptable;
import org.mozilla.javascript.ScriptableObject;

/**
 * Evaluates the patterns of a JSON Schema with Rhino's implementation of ECMA-262; no script is run. Rhino backtracks on the heap, so a long value
 * cannot exhaust the stack, and it counts its steps, so a pattern such as {@code ^(a+)+$} cannot hang the command. Confined to one thread.
 */
final class SchemaPatterns implements RegularExpressionFactory {
    private static final int MAX_MILLION_STEPS = 200;
    /** The anchors and quotes of Java and Python. Annex B would read them as letters, which no author means. */
    private static final Pattern FOREIGN_ESCAPE = Pattern.compile("(?<!\\\\)(?:\\\\\\\\)*+\\\\[AQZz]");

    private final ContextFactory contexts = new ContextFactory() {
        @Override
        protected void observeInstructionCount(Context context, int steps) {
            throw new TooManySteps();
        }
    };
    /** Rhino takes a third of a second to start, which a schema without patterns is spared. */
    private final Supplier<Scriptable> scope = Suppliers.memoize(() -> contexts.call(Context::initSafeStandardObjects));

    private static final class TooManySteps extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /** @throws SchemaException if the pattern has another syntax */
    @Override
    public RegularExpression getRegularExpression(String source) {
        if (FOREIGN_ESCAPE.matcher(source).find()) {
            throw notEcma(source, "it has one of \\A, \\Q, \\Z and \\z");
        }
        try {
            Scriptable compiled = contexts.call(context -> compile(context, source));
            return value -> find(compiled, source, value);
        } catch (EcmaError e) {
            throw notEcma(source, e.getErrorMessage());
        }
    }

    /** JSON Schema recommends the flag u, but common patterns such as {@code [\w-.]} are valid only without it. */
    private Scriptable compile(Context context, String source) {
        try {
            return context.newObject(scope.get(), "RegExp", new Object[] {source, "u"});
        } catch (EcmaError strict) {
            return context.newObject(scope.get(), "RegExp", new Object[] {source});
        }
    }

    private boolean find(Scriptable compiled, String source, String value) {
        try {
            return contexts.call(context -> {
                context.setInstructionObserverThreshold(MAX_MILLION_STEPS * 1_000_000);
                return Context.toBoolean(ScriptableObject.callMethod(context, compiled, "test", new Object[] {value}));
            });
        } catch (TooManySteps | OutOfMemoryError e) {
            String limit = e instanceof TooManySteps
                    ? "than " + MAX_MILLION_STEPS + " million steps"
                    : "memory than the heap has";
            throw new SchemaException(
                    "the pattern %s needs more %s for a string of %d characters, so simplify or remove the pattern"
                            .formatted(source, limit, value.length()));
        }
    }

    private static SchemaException notEcma(String source, String cause) {
        return new SchemaException(
                "the pattern " + source + " is not a regular expression of ECMA-262 (" + cause + ")");
    }
}
