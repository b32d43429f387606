// SPDX-License-Identifier: Apache-2.0
package io.varve.it.api;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes a Java API as lines of the form {@code TYPE: FACT}. Each line is something that a program may rely on, so a compatible change only adds lines.
 */
final class ApiSignatures {
    private ApiSignatures() {}

    static SortedSet<String> of(Collection<Class<?>> types) {
        SortedSet<String> lines = new TreeSet<>();
        for (Class<?> type : types) {
            if (isVisible(type)) {
                facts(type).forEach(fact -> lines.add(shortened(type.getName() + ": " + fact)));
            }
        }
        return lines;
    }

    /** Returns the changes that break a program that was written against the released lines. */
    static List<String> breaks(Collection<String> released, Set<String> current) {
        return released.stream()
                .filter(line -> !current.contains(line))
                .map(line -> "removed or changed: " + line)
                .toList();
    }

    private static List<String> facts(Class<?> type) {
        List<String> facts = new ArrayList<>();
        String kind = type.isAnnotation() ? "annotation" : type.isInterface() ? "interface" : "class";
        facts.add("is " + kind + " with " + type.getTypeParameters().length + " type parameters");
        Stream.concat(Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
                .filter(parent -> parent != Object.class)
                .forEach(parent -> facts.add("extends " + parent.getTypeName()));
        if (isExtensible(type)) {
            facts.add("can be extended");
        }
        for (Field field : visible(type.getDeclaredFields())) {
            facts.add(access(field) + field.getGenericType().getTypeName() + " " + field.getName());
        }
        for (Constructor<?> constructor : visible(type.getDeclaredConstructors())) {
            facts.add(access(constructor) + "new" + list(constructor.getGenericParameterTypes())
                    + thrown(constructor.getGenericExceptionTypes()));
        }
        for (Method method : visible(type.getDeclaredMethods())) {
            String call = method.getName() + list(method.getGenericParameterTypes());
            facts.add(access(method) + method.getGenericReturnType().getTypeName() + " " + call
                    + thrown(method.getGenericExceptionTypes()));
        }
        return facts;
    }

    private static boolean isVisible(Class<?> type) {
        return isVisible(type.getModifiers())
                && (type.getEnclosingClass() == null || isVisible(type.getEnclosingClass()));
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private static boolean isExtensible(Class<?> type) {
        return !type.isSealed()
                && !Modifier.isFinal(type.getModifiers())
                && (type.isInterface()
                        || !visible(type.getDeclaredConstructors()).isEmpty());
    }

    private static <M extends Member> List<M> visible(M[] members) {
        return Stream.of(members)
                .filter(member -> isVisible(member.getModifiers()) && !member.isSynthetic())
                .toList();
    }

    private static String access(Member member) {
        return Modifier.toString(member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED | Modifier.STATIC))
                + " ";
    }

    private static String thrown(Type[] exceptions) {
        return exceptions.length == 0 ? "" : " throws " + list(exceptions);
    }

    private static String list(Type[] types) {
        return Stream.of(types).map(Type::getTypeName).collect(Collectors.joining(", ", "(", ")"));
    }

    private static String shortened(String line) {
        return line.replaceAll("\\b(java\\.lang|io\\.varve\\.client)\\.(?=[A-Z])", "");
    }
}
