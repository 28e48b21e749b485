// Conversions between bytes and text that every folder needs.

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

/** Text of a file that a person wrote: UTF-8, or UTF-16 with a byte-order mark, as Windows programs save it. */
export function fileText(bytes: Uint8Array): string {
  return new TextDecoder(fileEncoding(bytes)).decode(bytes)
}

/** Converts UTF-16 with a byte-order mark, and returns any other bytes themselves. */
export function asUtf8(bytes: Uint8Array): Uint8Array {
  return fileEncoding(bytes) === 'utf-8' ? bytes : utf8(fileText(bytes))
}

/** Returns the encoding of a file that begins with these bytes. */
export function fileEncoding([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

/** `1536` → `1.5 KiB`, for display. */
export function sizeText(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
  let value = bytes
  let unit = 0
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024
    unit++
  }
  return unit === 0 ? `${bytes} B` : `${value < 10 ? value.toFixed(1) : Math.round(value)} ${units[unit]}`
}
