// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.ConsumerRecord;
import io.varve.client.ConsumerRecords;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.spring.JacksonSerde;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Future;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ResolvableType;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.json.JsonMapper;

/** Chooses the serde for the declared type of a key or value. */
record Serdes(BeanFactory beans) {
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
        if (!(serde instanceof JacksonSerde) || declared(type).isPresent()) {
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
        } catch (InvalidDefinitionException e) {
            throw new IllegalArgumentException(
                    "Jackson cannot create a " + type + " (" + e.getOriginalMessage()
                            + "): take the class of the value, or declare a Serde bean for this type",
                    e);
        } catch (RuntimeException expected) {
            // Only the text is invalid.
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
        JsonMapper mapper = beans.getBeanProvider(JsonMapper.class).getIfAvailable(JsonMapper::shared);
        return new JacksonSerde<>(mapper, javaType(mapper, type));
    }

    /** Spring has resolved the type variables of a generic superclass, which Jackson would take for Object. */
    private static JavaType javaType(JsonMapper mapper, ResolvableType type) {
        if (type.isArray()) {
            return mapper.getTypeFactory().constructArrayType(javaType(mapper, type.getComponentType()));
        }
        JavaType[] parameters = Arrays.stream(type.getGenerics())
                .map(parameter -> javaType(mapper, parameter))
                .toArray(JavaType[]::new);
        return parameters.length == 0
                ? mapper.constructType(type.toClass())
                : mapper.getTypeFactory().constructParametricType(type.toClass(), parameters);
    }
}
