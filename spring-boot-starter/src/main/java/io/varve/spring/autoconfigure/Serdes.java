// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.Serde;
import io.varve.spring.JacksonSerde;
import java.util.Arrays;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ResolvableType;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.json.JsonMapper;

/** Chooses the serde for the declared type of a key or value. */
record Serdes(BeanFactory beans) {
    /** Returns the application's serde for the type, or else a built-in one. A wildcard stands for bytes. */
    @SuppressWarnings("unchecked")
    <T> Serde<T> of(ResolvableType type) {
        if (type.resolve() == null) {
            return (Serde<T>) Serde.bytes();
        }
        return (Serde<T>) beans.<Serde<?>>getBeanProvider(ResolvableType.forClassWithGenerics(Serde.class, type))
                .getIfAvailable(() -> builtIn(type));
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
        JavaType[] parameters = Arrays.stream(type.getGenerics())
                .map(parameter -> javaType(mapper, parameter))
                .toArray(JavaType[]::new);
        return parameters.length == 0
                ? mapper.constructType(type.toClass())
                : mapper.getTypeFactory().constructParametricType(type.toClass(), parameters);
    }
}
