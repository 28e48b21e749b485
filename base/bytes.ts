// Conversions between bytes and text that every folder needs.

import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'
import prettyBytes from 'pretty-bytes'

export function toHex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex')
}

/** Returns undefined unless `hex` is an even number of hexadecimal digits, with or without `0x`. */
export function fromHex(hex: string): Uint8Array | undefined {
  const digits = hex.startsWith('0x') ? hex.slice(2) : hex
  if (digits.length % 2 !== 0 || !/^[0-9a-fA-F]*$/.test(digits)) return undefined
  return Uint8Array.from(Buffer.from(digits, 'hex'))
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0
}

/** The result has memory of its own. A small result of `Buffer.concat` keeps a whole pool of 64 KiB alive. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  const joined = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    joined.set(part, at)
    at += part.length
  }
  return joined
}

export function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Returns undefined if the bytes are not well-formed UTF-8. */
export function fromUtf8(bytes: Uint8Array): string | undefined {
  try {
    return strict.decode(bytes)
  } catch {
    return undefined
  }
}

/** Decodes a file that a person wrote: UTF-8, or what its byte-order mark names. Invalid bytes become U+FFFD. */
export const fileText = (bytes: Uint8Array): string => fileDecoder(bytes).decode(bytes)

/** Like `fileText`, but returns undefined if any byte is invalid. */
export function validFileText(bytes: Uint8Array): string | undefined {
  try {
    return fileDecoder(bytes, { fatal: true }).decode(bytes)
  } catch {
    return undefined
  }
}

/**
 * Returns the WHATWG decoder for a file that begins with `start`. The library's `legacyHookDecode` can neither refuse
 * nor stream, and would add 29 kB to every command.
 */
export function fileDecoder(start: Uint8Array, options?: { fatal: boolean }) {
  return new TextDecoder(getBOMEncoding(start) ?? 'utf-8', options)
}

/** `1536` → `1.5 KiB`, for display. */
export const sizeText = (bytes: number): string => prettyBytes(bytes, { binary: true })
