// The key of an encrypted site, and the link that contains it.

import { createHash, pbkdf2Sync } from 'node:crypto'

export interface SiteKey {
  readonly key: Uint8Array
  /** Browsers need the salt to compute the key from a passphrase. */
  readonly salt?: Uint8Array
  /** Set if the key came from a link. Commands do not print such a key, because build servers keep their output. */
  readonly isFromLink?: true
  /** Saves a newly generated key, once the publication has passed its checks. Absent for existing keys. */
  readonly store?: () => Promise<void>
}

/** Rounds of PBKDF2-SHA-256, as OWASP recommends (2023): half a second for each guess. */
export const iterations = 600_000

/** `host` makes the salt: the same passphrase gives other keys for other sites. */
export function keyFromPassphrase(passphrase: string, host: string): SiteKey {
  const salt = createHash('sha256').update(`inxt site ${host}`).digest().subarray(0, 16)
  const text = passphrase.trim().normalize('NFKC')
  return { key: pbkdf2Sync(text, salt, iterations, 32, 'sha256'), salt }
}

/** Returns undefined unless the text is a link of `readerLink`. */
export function keyFromLink(text: string): SiteKey | undefined {
  const key = /^https?:\/\/[^\s#]+#key=([\w-]{43})$/.exec(text)?.[1]
  return key === undefined ? undefined : { key: Buffer.from(key, 'base64url'), isFromLink: true }
}

/**
 * Without a passphrase, the link opens the site by itself. Browsers do not send the part after `#`. Otherwise the key
 * stays out of the output of commands.
 */
export function readerLink(url: string, { key, salt, isFromLink }: SiteKey): string {
  return salt === undefined && !isFromLink ? `${url}#key=${Buffer.from(key).toString('base64url')}` : url
}

/** Adds the key of an encrypted site, and prefers HTTPS, because browsers decrypt nothing over HTTP. */
export function readerLinks(urls: readonly string[], key: SiteKey | undefined): readonly string[] {
  if (key === undefined) return urls
  const secure = urls.filter(url => url.startsWith('https:'))
  return (secure.length === 0 ? urls : secure).map(url => readerLink(url, key))
}
