// Arrays that other threads receive without a copy.

export function sharedBytes({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array {
  const bytes = new Uint8Array(new SharedArrayBuffer(byteLength))
  bytes.set(new Uint8Array(buffer, byteOffset, byteLength))
  return bytes
}

export const sharedWords = (words: Uint32Array): Uint32Array => new Uint32Array(sharedBytes(words).buffer)
