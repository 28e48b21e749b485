// Encodes the values of records that hold JSON. Each value has exactly one encoding:
//
//   version (1) | JSON without spaces, with the fields of the schema in their order

import type * as v from 'valibot'
import { concatBytes, fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { type Infer, parseJson } from '../../base/schema.ts'

type ObjectSchema = v.ObjectSchema<v.ObjectEntries, undefined>

export class JsonValue<S extends ObjectSchema> {
  readonly #version: number
  readonly #subject: string
  readonly #schema: S

  constructor(version: number, subject: string, schema: S) {
    this.#version = version
    this.#subject = subject
    this.#schema = schema
  }

  /** Leaves out fields that the schema lacks, and does not check the others. */
  encode(value: Infer<S>): Uint8Array {
    return concatBytes([Uint8Array.of(this.#version), utf8(this.#textOf(value))])
  }

  /** Throws `bytes/malformed`. */
  decode(bytes: Uint8Array): Infer<S> {
    const text = bytes[0] === this.#version ? fromUtf8(bytes.subarray(1)) : undefined
    const value = parseJson(this.#schema, text ?? '', 'bytes/malformed', this.#subject)
    if (this.#textOf(value) === text) return value
    throw new Fault('bytes/malformed', `${this.#subject} has another encoding`)
  }

  #textOf(value: Infer<S>): string {
    const fields = value as Record<string, unknown>
    return JSON.stringify(
      Object.fromEntries(Object.keys(this.#schema.entries).map(name => [name, fields[name]])),
    )
  }
}
