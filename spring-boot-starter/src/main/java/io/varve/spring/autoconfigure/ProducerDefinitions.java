// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.Producer;
import java.lang.reflect.Executable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.util.ReflectionUtils;

/**
 * Defines a singleton for each type of producer that the beans' fields and parameters name, so that searches by type and
 * the overrides of tests find it. As a registry's post-processor, it runs before those overrides.
 */
final class ProducerDefinitions implements BeanDefinitionRegistryPostProcessor {
    @Override
    public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {}

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        List<String> declared = Arrays.stream(beans.getBeanNamesForType(Producer.class, true, false))
                .filter(name -> !name.equals("varveProducer"))
                .toList();
        Arrays.stream(beans.getBeanDefinitionNames())
                .flatMap(name -> producerTypes(beans, name).stream())
                .filter(type -> !beans.containsBean(type.toString()))
                .filter(type -> declared.stream().noneMatch(name -> mayMatch(beans, name, type)))
                .forEach(type -> {
                    RootBeanDefinition definition = new RootBeanDefinition();
                    definition.setTargetType(type);
                    definition.setFactoryBeanName("varveProducers");
                    definition.setFactoryMethodName("of");
                    definition.getConstructorArgumentValues().addIndexedArgumentValue(0, type);
                    definition.setDestroyMethodName("");
                    definition.setLazyInit(true); // The class may create this producer itself.
                    ((BeanDefinitionRegistry) beans).registerBeanDefinition(type.toString(), definition);
                });
    }

    /** An application's producer of an unknown type would lose against a bean of the exact type. */
    private static boolean mayMatch(ConfigurableListableBeanFactory beans, String name, ResolvableType type) {
        return !beans.containsBeanDefinition(name)
                || beans.isTypeMatch(name, type)
                || beans.getMergedBeanDefinition(name).getResolvableType().hasUnresolvableGenerics();
    }

    private static List<ResolvableType> producerTypes(ConfigurableListableBeanFactory beans, String name) {
        try {
            Class<?> owner = beans.getType(name, false);
            if (owner == null || owner.getName().startsWith("org.springframework.")) {
                return List.of();
            }
            List<ResolvableType> types = new ArrayList<>();
            ReflectionUtils.doWithFields(owner, field -> types.add(ResolvableType.forField(field, owner)));
            Stream.<Executable>concat(
                            Stream.of(owner.getDeclaredConstructors()),
                            Stream.of(ReflectionUtils.getAllDeclaredMethods(owner)))
                    .flatMap(member -> Stream.of(member.getParameters()))
                    .map(parameter -> MethodParameter.forParameter(parameter).withContainingClass(owner))
                    .forEach(parameter -> types.add(ResolvableType.forMethodParameter(parameter)));
            return types.stream()
                    .filter(type -> type.toClass() == Producer.class && !type.hasUnresolvableGenerics())
                    .filter(type -> !type.getType().getTypeName().contains("?"))
                    .toList();
        } catch (BeansException | IllegalStateException | TypeNotPresentException | NoClassDefFoundError e) {
            return List.of(); // A library's class has members for a dependency that the application lacks.
        }
    }
}
