// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import static net.bytebuddy.implementation.bytecode.assign.Assigner.Typing.DYNAMIC;
import static net.bytebuddy.matcher.ElementMatchers.named;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import net.bytebuddy.agent.ByteBuddyAgent;
import net.bytebuddy.agent.builder.AgentBuilder;
import net.bytebuddy.asm.Advice;
import org.jspecify.annotations.Nullable;

/** Changes methods of Kafka's classes, with all their overloads, as they load. The members that the changed code calls must be public. */
public final class Patch {
    /** The code that runs for a method. */
    public interface Body {
        /** The subject is the receiver of the call, or its result for {@link #after}. */
        @Nullable
        Object run(Object subject, Object[] arguments) throws Exception;
    }

    private static final Map<String, Body> BODIES = new ConcurrentHashMap<>();

    private Patch() {}

    static void replace(String type, String method, Body body) {
        install(type, method, Replace.class, body);
    }

    /** The body may change the elements of the arguments. */
    static void before(String type, String method, Body body) {
        install(type, method, Before.class, body);
    }

    static void after(String type, String method, Body body) {
        install(type, method, After.class, body);
    }

    private static void install(String type, String method, Class<?> advice, Body body) {
        BODIES.put(type + "." + method, body);
        new AgentBuilder.Default()
                .disableClassFormatChanges()
                .with(AgentBuilder.RedefinitionStrategy.RETRANSFORMATION)
                .with(AgentBuilder.Listener.StreamWriting.toSystemError().withErrorsOnly())
                .type(named(type))
                .transform((builder, description, loader, module, domain) ->
                        builder.visit(Advice.to(advice).on(named(method))))
                .installOn(ByteBuddyAgent.install());
    }

    public static @Nullable Object run(String method, Object subject, Object[] arguments) throws Exception {
        return Objects.requireNonNull(BODIES.get(method)).run(subject, arguments);
    }

    static final class Replace {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static boolean enter() {
            return true;
        }

        @Advice.OnMethodExit
        static void exit(
                @Advice.Origin("#t.#m") String method,
                @Advice.This(optional = true) Object self,
                @Advice.AllArguments Object[] arguments,
                @Advice.Return(readOnly = false, typing = DYNAMIC) @Nullable Object result)
                throws Exception {
            result = run(method, self, arguments);
        }
    }

    static final class Before {
        @Advice.OnMethodEnter
        static void enter(
                @Advice.Origin("#t.#m") String method,
                @Advice.This(optional = true) Object self,
                @Advice.AllArguments(readOnly = false, typing = DYNAMIC) Object[] arguments)
                throws Exception {
            Object[] changed = arguments; // Each read of the parameter creates a new array.
            run(method, self, changed);
            arguments = changed;
        }
    }

    static final class After {
        @Advice.OnMethodExit
        static void exit(
                @Advice.Origin("#t.#m") String method,
                @Advice.AllArguments Object[] arguments,
                @Advice.Return Object result)
                throws Exception {
            run(method, result, arguments);
        }
    }
}
