// SPDX-License-Identifier: Apache-2.0
/** Confluent's REST API: it decodes a request, calls the registry, maps the error and encodes the response. */
@NullMarked
package io.varve.schemas.rest;

import org.jspecify.annotations.NullMarked;
