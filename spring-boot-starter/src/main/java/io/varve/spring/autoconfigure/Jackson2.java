// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import io.varve.client.Serde;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Optional;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ResolvableType;

/** JSON in Spring Boot 3. It follows {@link Jackson3} and its serde, with which it shares no type. */
final class Jackson2 implements Serdes.Json {
    @Override
    public Serde<?> serde(BeanFactory beans, ResolvableType declared) {
        ObjectMapper mapper = beans.getBeanProvider(ObjectMapper.class)
                .getIfAvailable(() -> new ObjectMapper().findAndRegisterModules());
        JavaType type = javaType(mapper, declared);
        return new Serde<Object>() {
            @Override
            public byte[] serialize(String topic, Object value) {
                JavaType actual = type.isContainerType()
                        ? type
                        : mapper.getTypeFactory().constructSpecializedType(type, value.getClass(), true);
                try {
                    return mapper.writerFor(actual).writeValueAsBytes(value);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }

            @Override
            public Object deserialize(String topic, byte[] bytes) {
                try {
                    return mapper.readValue(bytes, type);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
    }

    @Override
    public Optional<String> invalidDefinition(RuntimeException failure) {
        return failure.getCause() instanceof InvalidDefinitionException e
                ? Optional.of(e.getOriginalMessage())
                : Optional.empty();
    }

    private static JavaType javaType(ObjectMapper mapper, ResolvableType type) {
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
