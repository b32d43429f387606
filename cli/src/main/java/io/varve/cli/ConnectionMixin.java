// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

/** Marks a picocli mixin whose options the help lists under "Connection options". */
public interface ConnectionMixin {}
