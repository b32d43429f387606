// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.ConsumerRecord;
import io.varve.client.ConsumerRecords;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Future;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.core.ResolvableType;

/** Chooses the serde for the declared type of a key or value. */
record Serdes(BeanFactory beans) {
    /** The version of Jackson that Spring Boot configures. */
    interface Json {
        Serde<?> serde(BeanFactory beans, ResolvableType type);

        /** Returns why no value of a type can be read, if the failure says so. */
        Optional<String> invalidDefinition(RuntimeException failure);
    }

    private static final Json JSON = SpringBootVersion.getVersion().startsWith("3.") ? new Jackson2() : new Jackson3();

    private static final Set<Class<?>> OPTIONALS =
            Set.of(Optional.class, OptionalInt.class, OptionalLong.class, OptionalDouble.class);

    /** Jackson may create an empty one of these from any object. */
    private static final Set<Class<?>> WRAPPERS =
            Set.of(Future.class, ConsumerRecord.class, ConsumerRecords.class, ProducerRecord.class);

    /** Returns the application's serde for the type, or else a built-in one. A wildcard stands for bytes. */
    @SuppressWarnings("unchecked")
    <T> Serde<T> of(ResolvableType type) {
        return (Serde<T>)
                (type.resolve() == null ? Serde.bytes() : declared(type).orElseGet(() -> builtIn(type)));
    }

    /** Returns the application's serde for the type. */
    Optional<Serde<?>> declared(ResolvableType type) {
        return Optional.ofNullable(
                beans.<Serde<?>>getBeanProvider(ResolvableType.forClassWithGenerics(Serde.class, type))
                        .getIfAvailable());
    }

    /** Like {@link #of}, but throws {@link IllegalArgumentException} if no record could be read as the type. */
    Serde<Object> forListener(ResolvableType type) {
        Serde<Object> serde = of(type);
        if (type.resolve() == null
                || type.toClass() == byte[].class
                || type.toClass() == String.class
                || declared(type).isPresent()) {
            return serde;
        }
        if (OPTIONALS.contains(type.toClass())) {
            throw new IllegalArgumentException("a missing value is empty only as Optional<VALUE>, and " + type
                    + " would be null: take that as the parameter, or a type that can be null");
        }
        if (WRAPPERS.stream().anyMatch(wrapper -> wrapper.isAssignableFrom(type.toClass()))) {
            throw new IllegalArgumentException(
                    type + " is not the type of a key or value: take one value, or one ConsumerRecord of Varve's");
        }
        try {
            // The text ends early, so that Jackson looks for a constructor, and calls none with missing values.
            serde.deserialize("", "{\"?\":[".getBytes(StandardCharsets.UTF_8));
        } catch (RuntimeException e) { // Usually only the text is invalid.
            JSON.invalidDefinition(e).ifPresent(problem -> {
                throw new IllegalArgumentException(
                        "Jackson cannot create a " + type + " (" + problem
                                + "): take the class of the value, or declare a Serde bean for this type",
                        e);
            });
        }
        return serde;
    }

    private Serde<?> builtIn(ResolvableType type) {
        if (type.toClass() == byte[].class) {
            return Serde.bytes();
        }
        if (type.toClass() == String.class) {
            return Serde.string();
        }
        return JSON.serde(beans, type);
    }
}
