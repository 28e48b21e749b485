// The kinds of keys, and the names by which one list shows them all. Only a key of a team has no colon in its name.

import { Fault } from '../../base/fault.ts'
import { isLabel } from '../../registry-contract/names/label.ts'

const siteKinds = ['deploy', 'pin', 'purge', 'redis'] as const

export type KeyName =
  | { readonly kind: 'key'; readonly name: string }
  | { readonly kind: 'dns'; readonly domain: string; readonly name: string }
  | { readonly kind: (typeof siteKinds)[number]; readonly site: string }

export function formatKeyName(key: KeyName): string {
  if (key.kind === 'key') return key.name
  return key.kind === 'dns' ? `dns:${key.domain}/${key.name}` : `${key.kind}:${key.site}`
}

/** The Fault input/invalid never quotes the text, which may be a token. */
export function parseKeyName(text: string): KeyName {
  // The contract of open networks accepts any label, and every key must be revocable.
  if (isLabel(text)) return { kind: 'key', name: text }
  const [, domain, name] = /^dns:([a-z0-9._/-]{1,253})\/([a-z0-9-]{1,63})$/.exec(text) ?? []
  if (domain !== undefined && name !== undefined) return { kind: 'dns', domain, name }
  const kind = siteKinds.find(one => text.startsWith(`${one}:`))
  const site = text.slice(text.indexOf(':') + 1)
  if (kind !== undefined && isLabel(site)) return { kind, site }
  throw new Fault('input/invalid', 'this is not the name of a key', {
    hint: '`inxt key list` shows the names. Two more are purge:SITE and redis:SITE.',
  })
}
