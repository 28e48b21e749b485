// Finds the zone that an export describes: by its SOA record or its origin, by its file name, or by its hosts.

import { basename } from 'node:path'
import { Fault, unlessFault } from '../../base/fault.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { relativeName } from '../../resolver/changes/record-sets.ts'
import { types } from '../../resolver/wire/codes.ts'
import { foldCase, isWithin, type Name, nameText, parseName } from '../../resolver/wire/name.ts'
import { diagnosticText, type IncludedText, readMaster } from '../../resolver/zone/parse-zone-file.ts'
import { decodeZoneText } from '../../resolver/zone/zone-file-encoding.ts'
import { convertedExport, otherFormat } from './export-formats.ts'
import { withoutOldFlaws } from './read-export.ts'

/** The origin of names that the file leaves relative (RFC 6761 §6.4). */
const unknownOrigin = parseName('invalid')
const extension = /\.(zone|zonefile|db|txt|json|ya?ml|bind|dns|hosts|signed|export|bak|orig|old)$/

/** Fault config/invalid. */
export function zoneNameOf({ file, text }: IncludedText): string {
  const decoded = decodeZoneText(text)
  const zoneText = convertedExport(decoded, file) ?? withoutOldFlaws(decoded)
  const { records, errors } = readMaster(zoneText, {
    origin: unknownOrigin,
    defaultTtlS: 0,
    errorsMax: 10_000,
    file,
  })
  const owners = records.map(({ name }) => foldCase(name))
  const soa = records.find(({ type }) => type === types.SOA)
  const name =
    (soa === undefined ? firstOrigin(zoneText) : statedName(foldCase(soa.name))) ??
    fittingName(nameInFileName(file), owners) ??
    topmostName(owners)
  if (name !== undefined) return name
  if (records.length === 0) {
    const what = errors.length === 0 ? `${file} has no DNS records` : diagnosticText(errors[0]!)
    const hint = 'Correct the file, or take it out of the folder if it is not an export.'
    throw otherFormat(decoded, file) ?? new Fault('config/invalid', what, { hint })
  }
  throw (
    otherFormat(decoded, file) ??
    new Fault('config/invalid', `${file} does not say which zone it is`, {
      meaning: 'It has no $ORIGIN, and no SOA record with a full name.',
      hint: 'Give the file a name such as example.com.zone, or run `inxt domain add DOMAIN FILE`.',
    })
  )
}

/** Understands names such as `example.com.zone`, `db.example.com` and `example.com (1).txt`. */
export function nameInFileName(file: string): string | undefined {
  const whole = basename(file)
    .toLowerCase()
    .replace(/~$| ?\(\d+\)(?=\.\w+$)/, '')
  // BIND's own files, such as db.local and named.empty, look like domains.
  if (/^(db|named)\.[^.]+$/.test(whole)) return undefined
  let name = whole.replace(/^db\.(?=.+\.)(?![^.]+\.(txt|json|ya?ml)$)/, '')
  // Some extensions are top-level domains too, so another is stripped only if a domain remains.
  if (name === whole) name = name.replace(extension, '')
  while (extension.test(name) && name.split('.').length > 2) name = name.replace(extension, '')
  // A file name cannot have the slash of RFC 2317.
  if (/\.in-addr\.arpa\.?$/.test(name)) name = name.replace(/^(\d+)(?:_|%2f)(?=\d+\.)/, '$1/')
  return name.includes('.') ? asDomain(name) : undefined
}

function asDomain(text: string): string | undefined {
  return unlessFault(() => requireDomain(text))
}

/** Some providers write the name of the zone without its closing dot. */
function statedName(owner: Name): string | undefined {
  if (!isWithin(owner, unknownOrigin)) return asDomain(nameText(owner))
  const relative = relativeName(owner, unknownOrigin)
  return relative.includes('.') ? asDomain(relative) : undefined
}

/** An origin after the first record is that of a part of the zone. */
function firstOrigin(text: string): string | undefined {
  const first = text.split('\n').find(line => !/^\s*(;|\$TTL\s|$)/i.test(line))
  const [, origin] = /^\$ORIGIN\s+([^\s;]+)/i.exec(first ?? '') ?? []
  return origin === undefined ? undefined : asDomain(origin)
}

function fittingName(name: string | undefined, owners: readonly Name[]): string | undefined {
  if (name === undefined) return undefined
  const apex = parseName(name)
  return owners.some(owner => isWithin(owner, unknownOrigin) || isWithin(owner, apex)) ? name : undefined
}

/** Returns the host that all others are below, as in the JSON of Cloudflare, which has no SOA record. */
function topmostName(owners: readonly Name[]): string | undefined {
  const [top] = owners.toSorted((a, b) => a.length - b.length)
  if (top === undefined || new Set(owners).size === 1 || isWithin(top, unknownOrigin)) return undefined
  return owners.every(owner => isWithin(owner, top)) ? asDomain(nameText(top)) : undefined
}
