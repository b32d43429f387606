// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.Serde;
import io.varve.spring.JacksonSerde;
import java.util.Arrays;
import java.util.Optional;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ResolvableType;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.json.JsonMapper;

/** JSON in Spring Boot 4. */
final class Jackson3 implements Serdes.Json {
    @Override
    public Serde<?> serde(BeanFactory beans, ResolvableType type) {
        JsonMapper mapper = beans.getBeanProvider(JsonMapper.class).getIfAvailable(JsonMapper::shared);
        return new JacksonSerde<>(mapper, javaType(mapper, type));
    }

    @Override
    public Optional<String> invalidDefinition(RuntimeException failure) {
        return failure instanceof InvalidDefinitionException e ? Optional.of(e.getOriginalMessage()) : Optional.empty();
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
