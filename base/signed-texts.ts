// The form of the texts that wallets and keys sign, and how long a signed request counts as new.
//
// A text has a title, and then one fact a line, so that people can read it in a wallet. The title keeps a signature
// from counting for another purpose. Signatures are stored and cross releases, so no title, field or order may change.

export type Title =
  | 'INXT change of DNS records'
  | 'INXT command'
  | 'INXT DNSSEC keys'
  | 'INXT hand-over of data'
  | 'INXT health'
  | 'INXT kept versions'
  | 'INXT key for changes of DNS records'
  | 'INXT logs'
  | 'INXT notifications'
  | 'INXT order for services'
  | 'INXT partners'
  | 'INXT pin'
  | 'INXT pinning key'
  | 'INXT preview'
  | 'INXT preview link'
  | 'INXT purge key'
  | 'INXT read a private network'
  | 'INXT read versions'
  | 'INXT replace TLS keys'
  | 'INXT receipt'
  | 'INXT recovery of a store'
  | 'INXT rule'
  | 'INXT secret'
  | 'INXT secret names'
  | 'INXT services'
  | 'INXT statements of use'
  | 'INXT statistics'
  | 'INXT stored values'
  | 'INXT test of a sign-in service'
  | 'INXT lift bans'
  | 'INXT trial'
  | 'INXT trusted edges'
  | 'INXT upload'
  | 'INXT use of keys'
  | 'INXT history'
  | 'INXT values'
  | 'INXT: show the settings for a new edge'

/** An undefined field has no line, and a list has one for each item. */
type Fields = Readonly<Record<string, string | number | Date | readonly string[] | undefined>>

export function textToSign(title: Title, fields: Fields): string {
  const lines = Object.entries(fields).flatMap(([field, value]) =>
    [value ?? []].flat().map(one => `${field}: ${one instanceof Date ? one.toISOString() : one}`),
  )
  return [title, ...lines].join('\n')
}

/** Maximum skew between the time in a signed request and the edge's clock. */
export const skewsMsMax = {
  /** The operator's command runs on the same machine. */
  'request to the own edge': 60_000,
  'recovery of a store': 120_000,
  'order for services': 300_000,
  'request of a peer over HTTP': 300_000,
  'change of a rule': 600_000,
  'hand-over of data': 600_000,
  'list of trusted edges': 600_000,
  'settings for a new edge': 600_000,
} as const

/** Both times are in ms since the epoch. */
export function isJustSigned(kind: keyof typeof skewsMsMax, signedAt: number, now: number): boolean {
  return Math.abs(now - signedAt) <= skewsMsMax[kind]
}
