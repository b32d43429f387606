// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

/** The output formats of the debug commands that list things. */
enum OutputStyle {
    TABLE,
    JSONL
}
