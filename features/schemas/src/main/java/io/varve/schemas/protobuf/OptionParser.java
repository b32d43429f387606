// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.protobuf;

import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Parses options. It sets the standard ones and features, since some determine the encoding, and leaves all others to {@link Options} as text. */
record OptionParser(Tokens in, boolean strict, BooleanSupplier hasEdition) {

    void bracketed(Runnable item) {
        if (!in.accept("[")) {
            return;
        }
        while (!in.accept("]")) {
            item.run();
            if (!in.peek().equals("]")) {
                in.expect(",");
            }
        }
    }

    /** Reads an option statement, if one is next. */
    boolean statement(Supplier<Message.Builder> options) {
        if (!in.accept("option")) {
            return false;
        }
        option(options.get());
        in.expect(";");
        return true;
    }

    void option(Message.Builder options) {
        var option = UninterpretedOption.newBuilder();
        do {
            boolean custom = in.accept("(");
            for (String part : custom ? new String[] {in.name()} : in.literal().split("\\.")) {
                if (!part.isEmpty()) {
                    option.addNameBuilder().setNamePart(part).setIsExtension(custom);
                }
            }
            if (custom) {
                in.expect(")");
            }
            if (option.getNameCount() == 0 || option.getNameCount() > Options.NAME_PARTS) {
                throw in.error("an option's name must have 1 to " + Options.NAME_PARTS + " parts");
            }
        } while (in.peek().equals("(") || in.peek().startsWith("."));
        in.expect("=");
        boolean feature = option.getName(0).getNamePart().equals("features")
                && !option.getName(0).getIsExtension();
        if (feature && !hasEdition.getAsBoolean()) {
            throw in.error("features need an edition; begin with edition = \"2023\";");
        }
        if (!feature || option.getNameCount() > 1) {
            set(options, option.setAggregateValue(value()).build(), feature);
            return;
        }
        in.expect("{");
        members("}", (key, value) -> {
            var member = option.clone().setAggregateValue(value);
            member.addNameBuilder().setNamePart(key.replaceAll("[\\[\\]]", "")).setIsExtension(key.startsWith("["));
            set(options, member.build(), true);
        });
    }

    private void set(Message.Builder options, UninterpretedOption option, boolean feature) {
        String name = Options.name(option);
        String value = option.getAggregateValue();
        FieldDescriptor standard = options.getDescriptorForType().findFieldByName(name);
        if (feature ? !name.contains("(") : standard != null && standard.getType() != FieldDescriptor.Type.MESSAGE) {
            try {
                TextFormat.merge(feature ? name.replace('.', '{') + ": " + value + "}" : name + ": " + value, options);
                return;
            } catch (TextFormat.ParseException e) {
                if (strict) {
                    throw in.error(Tokens.excerpt(value) + " is not a valid value of the option " + name);
                }
            }
        }
        options.addRepeatedField(Options.uninterpreted(options.getDescriptorForType()), option);
    }

    /** Reads a value in Protobuf's text format, and returns it on one line. */
    private String value() {
        if (in.atString()) {
            return Tokens.quote(in.string());
        }
        List<String> items = new ArrayList<>();
        if (in.peek().equals("[")) {
            bracketed(() -> items.add(value()));
            return "[" + String.join(", ", items) + "]";
        }
        String close = in.accept("{") ? "}" : in.accept("<") ? ">" : null;
        if (close == null) {
            return in.literal();
        }
        members(close, (key, value) -> items.add(key + ": " + value));
        return "{" + String.join(", ", items) + "}";
    }

    private void members(String close, BiConsumer<String, String> member) {
        while (!in.accept(close)) {
            boolean extension = in.accept("[");
            String key = extension ? "[" + in.name() + (in.accept("/") ? "/" + in.name() : "") + "]" : in.word();
            if (extension) {
                in.expect("]");
            }
            in.accept(":");
            member.accept(key, value());
            if (!in.accept(",")) {
                in.accept(";");
            }
        }
    }
}
