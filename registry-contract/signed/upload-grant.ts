// The owner's signed permission to upload: one root, for one name, until a given time (EIP-191, "personal_sign" in
// wallets). Without it, an edge would store files for anybody; a registered name costs money, which limits abuse. The
// signed text is written for the people who see it in a wallet. See docs/design/content.md.

import { Fault } from '../../base/fault.ts'
import { type Title, textToSign } from '../../base/signed-texts.ts'
import { isLabel } from '../names/label.ts'
import { signaturePattern } from './contract-signature.ts'
import { signerOfText } from './signed-text.ts'

/** Binds a grant to one run of a command. Nobody who sees the grant can use it, because nobody else has the key. */
export interface GrantHolder {
  readonly network: string
  /** Peer id that must have opened the channel on which the grant is used. */
  readonly key: string
}

export interface Grant {
  /** Label without the suffix. */
  readonly name: string
  /** A CID as text, or one of the keywords below. */
  readonly root: string
  /** Expiry of the grant. */
  readonly untilAt: number
  /** Grants for uploads have no holder, because edges pass them on. */
  readonly holder?: GrantHolder | undefined
  /** Hexadecimal with 0x: 65 bytes from a key, or whatever an owning contract accepts (ERC-1271). */
  readonly signature: string
}

/** Replaces the CID in a grant that allows reading the name's statistics, but no upload. */
export const statisticsRoot = 'statistics'
/** The signer may read what the functions of the name print. */
export const logsRoot = 'functionlogs'
/** The signer may read the names of the secrets of the name, not their values. */
export const secretsRoot = 'secretnames'
/** The signer may read and change the stored values of the name. */
export const valuesRoot = 'storedvalues'
/** The signer may read when the keys of its teams and sites were last used. The name is `allSites`. */
export const keyUseRoot = 'lastkeyuses'
/** The signer may read the history of the sites whose logs it may read. The name is `allSites`. */
export const activityRoot = 'siteactivity'
/** The signer may read the health of the origins, records and services of its sites. The name is `allSites`. */
export const healthRoot = 'targethealth'
/** The signer may read the previews and protected versions of a team. The name is `allSites`. */
export const versionsRoot = 'readversions'
/** The signer may read and change where a private network sends notifications. The name is `allSites`. */
export const notificationsRoot = 'notifications'
/** The signer may read and change the partners of a private network. The name is `allSites`. */
export const partnersRoot = 'partnerships'
/** The signer may replace the TLS keys of a private network. The name is `allSites`. */
export const tlsKeysRoot = 'replacetlskeys'
/** The signer may read the DNSSEC keys that a private network keeps. The name is `allSites`. */
export const zoneKeysRoot = 'dnsseckeys'
/** The signer may let an edge send one request to a sign-in service for the name. */
export const signInTestRoot = 'testsignin'
/** The signer may lift the bans of the name. */
export const liftBansRoot = 'liftingbans'
/** Name for a statistics grant that covers all of the signer's sites, so that a wallet is asked only once. */
export const allSites = '*'
/** Prefix for the hexadecimal SHA-256 of a request to run a command in one of the name's containers. */
export const commandRoot = 'command'
const commandPattern = /^command([0-9a-f]{64})$/
/** Prefix for the CID of a version that may answer a request with the live site's secrets. */
export const smokeTestRoot = 'trial'
/** An hour, so that a stolen grant soon expires. */
export const grantLifeMsMax = 60 * 60 * 1000
const headerLengthMax = 4500

const titlesOfWords = new Map<string, Title>([
  [statisticsRoot, 'INXT statistics'],
  [logsRoot, 'INXT logs'],
  [secretsRoot, 'INXT secret names'],
  [valuesRoot, 'INXT stored values'],
  [keyUseRoot, 'INXT use of keys'],
  [activityRoot, 'INXT history'],
  [healthRoot, 'INXT health'],
  [versionsRoot, 'INXT read versions'],
  [notificationsRoot, 'INXT notifications'],
  [partnersRoot, 'INXT partners'],
  [tlsKeysRoot, 'INXT replace TLS keys'],
  [zoneKeysRoot, 'INXT DNSSEC keys'],
  [signInTestRoot, 'INXT test of a sign-in service'],
  [liftBansRoot, 'INXT lift bans'],
])

export function grantText({ name, root, untilAt, holder }: Omit<Grant, 'signature'>): string {
  const text = (title: Title, subject = {}): string =>
    textToSign(title, {
      name,
      ...subject,
      until: new Date(untilAt),
      network: holder?.network,
      holder: holder?.key,
    })
  const title = titlesOfWords.get(root)
  if (title !== undefined) return text(title)
  const [, command] = commandPattern.exec(root) ?? []
  if (command !== undefined) return text('INXT command', { command })
  if (root.startsWith(smokeTestRoot)) return text('INXT trial', { root: root.slice(smokeTestRoot.length) })
  return text('INXT upload', { root })
}

export function isGrantText(text: string): boolean {
  const kinds = 'upload|trial|statistics|logs|secret names|stored values|use of keys|read versions|command'
  const more = 'health|notifications|replace TLS keys|statements of use|test of a sign-in service|lift bans'
  return new RegExp(`^INXT (${kinds}|${more}|partners|DNSSEC keys)\n`).test(text)
}

/** Returns the value of an Authorization header. */
export function encodeGrant(grant: Grant): string {
  return `INXT ${Buffer.from(JSON.stringify(grant)).toString('base64url')}`
}

const clockHint = 'Compare `date -u` on this machine and on the server, and correct the clock that is wrong.'

/** Throws Fault access/denied for anything but a well-formed grant that is valid at `now`. */
export function decodeGrant(header: string | undefined, now: number): Grant {
  const refuse = (why: string, hint?: string): never => {
    throw new Fault('access/denied', `the grant ${why}`, { hint })
  }
  if (header === undefined) return refuse('is missing')
  const text = /^INXT ([A-Za-z0-9_-]+)$/.exec(header)?.[1]
  if (text === undefined || header.length > headerLengthMax) return refuse('is malformed')
  let grant: Partial<Grant>
  try {
    grant = JSON.parse(Buffer.from(text, 'base64url').toString('utf8')) ?? {}
  } catch {
    return refuse('is malformed')
  }
  const { name, root, untilAt, holder, signature } = grant
  const isForAll =
    name === allSites &&
    [
      statisticsRoot,
      keyUseRoot,
      activityRoot,
      healthRoot,
      versionsRoot,
      notificationsRoot,
      partnersRoot,
      tlsKeysRoot,
      zoneKeysRoot,
    ].includes(root!)
  if (typeof name !== 'string' || !(isLabel(name) || isForAll)) return refuse('has no valid name')
  if (typeof root !== 'string' || !/^[a-z0-9]{10,120}$/.test(root)) return refuse('has no valid root')
  if (typeof signature !== 'string' || !signaturePattern.test(signature))
    return refuse('has no valid signature')
  if (!Number.isInteger(untilAt)) return refuse('has no expiry')
  if (untilAt! <= now) return refuse('has expired: is one of the two clocks wrong?', clockHint)
  if (untilAt! > now + grantLifeMsMax * 2)
    return refuse('expires too far in the future: is one of the two clocks wrong?', clockHint)
  const terms = { name, root, untilAt: untilAt!, signature }
  // Whoever sees such a grant must not be able to repeat it.
  const needsHolder = isForAll || [valuesRoot, signInTestRoot, liftBansRoot].includes(root)
  if (holder === undefined) return needsHolder ? refuse('has no holder') : terms
  if (!isLine(holder?.network) || !isLine(holder.key)) return refuse('has no valid holder')
  return { ...terms, holder: { network: holder.network, key: holder.key } }
}

const isLine = (value: unknown): value is string => typeof value === 'string' && /^[ -~]{1,100}$/.test(value)

/** Returns the address of the key that signed, in lower case, or undefined for any other signature. */
export function signerOf(grant: Grant): string | undefined {
  return signerOfText(grantText(grant), grant.signature)
}
