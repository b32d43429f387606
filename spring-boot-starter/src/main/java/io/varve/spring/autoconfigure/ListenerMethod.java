// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.ConsumerRecord;
import io.varve.client.Delivery;
import io.varve.client.Serde;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;
import org.springframework.util.ReflectionUtils;

/** Calls a method through its bean's proxy, so that annotations such as {@code @Transactional} apply. */
record ListenerMethod(Object bean, Method method, Class<?> parameter, Serde<Object> keys, Serde<Object> values) {
    /** @throws IllegalArgumentException if the method would have unprocessed records committed, or fail valid ones */
    static ListenerMethod of(Object bean, Class<?> type, Method method, Serdes serdes, boolean isBatch) {
        if (method.getReturnType() != void.class) {
            throw new IllegalArgumentException("the method must return void and not suspend, because its record is"
                    + " committed when it returns: wait for the result inside it");
        }
        if (method.getParameterCount() != 1) {
            throw new IllegalArgumentException("the method must take only a value, a ConsumerRecord or a Delivery");
        }
        if (isAsync(bean, type, method)) {
            throw new IllegalArgumentException("with @Async, a record would be committed before it is processed:"
                    + " remove that annotation, and set the listener's concurrency");
        }
        if (AopUtils.isCglibProxy(bean)
                && Modifier.isFinal(method.getModifiers())
                && !Modifier.isStatic(method.getModifiers())) {
            throw new IllegalArgumentException("the method must not be final, because its bean has a proxy");
        }
        Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
        ReflectionUtils.makeAccessible(invocable);
        ResolvableType parameter = ResolvableType.forMethodParameter(method, 0, type);
        if (isBatch && parameter.toClass() != List.class) {
            throw new IllegalArgumentException("with a batchSize, the method must take a List, not " + parameter);
        }
        parameter = isBatch ? parameter.getGeneric(0) : parameter;
        Class<?> raw = parameter.toClass();
        if (looksLikeBatch(raw) && serdes.declared(parameter).isEmpty()) {
            throw new IllegalArgumentException(
                    "a listener gets one record at a time, not a batch: take one value, set the batchSize of @VarveListener or,"
                            + " if each value is a JSON array, a ConsumerRecord<?, " + parameter + ">");
        }
        boolean hasKey = raw == ConsumerRecord.class || raw == Delivery.class;
        ResolvableType value =
                hasKey ? parameter.getGeneric(1) : raw == Optional.class ? parameter.getGeneric(0) : parameter;
        return new ListenerMethod(
                bean,
                invocable,
                raw,
                serdes.forListener(hasKey ? parameter.getGeneric(0) : ResolvableType.NONE),
                serdes.forListener(value));
    }

    /** The advisor also knows an annotation that {@code @EnableAsync} names. */
    private static boolean isAsync(Object bean, Class<?> type, Method method) {
        return AnnotatedElementUtils.hasAnnotation(method, Async.class)
                || AnnotatedElementUtils.hasAnnotation(type, Async.class)
                || (bean instanceof Advised proxy
                        && Arrays.stream(proxy.getAdvisors())
                                .anyMatch(advisor -> advisor instanceof AsyncAnnotationAdvisor async
                                        && async.getPointcut()
                                                .getMethodMatcher()
                                                .matches(method, type)));
    }

    /** Another library's iterable, such as a JsonNode, is one value. */
    private static boolean looksLikeBatch(Class<?> type) {
        return Object[].class.isAssignableFrom(type)
                || (Iterable.class.isAssignableFrom(type)
                        && type.getPackageName().matches("java\\.(lang|util).*"));
    }

    void call(ConsumerRecord<Object, Object> record, Object delivery) throws Exception {
        invoke(parameter == Delivery.class ? delivery : argument(record));
    }

    void call(List<ConsumerRecord<Object, Object>> records) throws Exception {
        invoke(records.stream().map(this::argument).toList());
    }

    private @Nullable Object argument(ConsumerRecord<Object, Object> record) {
        return parameter == ConsumerRecord.class
                ? record
                : parameter == Optional.class ? Optional.ofNullable(record.value()) : record.value();
    }

    private void invoke(@Nullable Object argument) throws Exception {
        try {
            method.invoke(bean, argument);
        } catch (InvocationTargetException e) {
            ReflectionUtils.rethrowException(e.getTargetException());
        }
    }
}
