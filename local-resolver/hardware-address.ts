// MAC addresses as text.

/** Normalises a MAC address to the kernel's format. Returns undefined for other text. */
export function hardwareAddressIn(text: string): string | undefined {
  return /^[\da-f]{2}([:-][\da-f]{2}){5}$/i.test(text) ? text.toLowerCase().replaceAll('-', ':') : undefined
}
