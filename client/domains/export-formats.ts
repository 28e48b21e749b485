// Tells the formats of DNS providers apart. Some become a zone file, and the others are refused by their name.

import { Fault } from '../../base/fault.ts'
import { isLegacyText } from '../../resolver/zone/zone-file-encoding.ts'
import { cloudflareText } from './cloudflare-json.ts'
import { googleText, yamlSets } from './google-record-sets.ts'
import { route53Text } from './route53-json.ts'

const inPanel = 'Export the zone as a zone file (BIND format) at the provider'

/** Name, detection pattern, and how to get a zone file instead. The first match wins. */
const otherFormats: readonly (readonly [string, RegExp, string])[] = [
  ['a Terraform state file', /"terraform_version"\s*:/, inPanel],
  ['a Terraform configuration', /^resource\s+"\w+"\s+"/m, inPanel],
  ['the JSON of Azure DNS', /"Microsoft\.Network\/dnszones/i, 'Run `az network dns zone export`'],
  ["the JSON of DigitalOcean's API", /"domain_records"\s*:/, inPanel],
  ["the JSON of Gandi's API", /"rrset_values"\s*:/, inPanel],
  ["the JSON of PowerDNS's API", /"disabled"\s*:\s*(true|false)/, 'Run `pdnsutil list-zone`'],
  ["the JSON of Hetzner's API", /^\s*\{\s*"records"\s*:[^\]]{0,500}"zone_id"/, inPanel],
  ['a Route 53 change batch', /"Changes"\s*:/, 'Run `aws route53 list-resource-record-sets`'],
  [
    'a Route 53 listing in YAML or text',
    /^(ResourceRecordSets:|RESOURCERECORDSETS\t)/m,
    'Add `--output json`',
  ],
  ['a Google Cloud DNS transaction', /^(additions|deletions):/m, 'Run `gcloud dns record-sets export`'],
  ['a DNSControl configuration', /^D\(\s*["']/m, inPanel],
  ['an octoDNS configuration', /^[ -]+values?:( |\r?$)/m, inPanel],
  ['a tinydns data file', /^[+=@&Z][\w.*-]+\.\w+:[\w.]*:/m, 'Use --from with the address of axfrdns'],
  [
    'JSON after other text',
    /^\s*[^\s[{][\s\S]{0,2000}\n[[{][\s[{]{0,40}"\w+"\s*:/,
    'Remove the lines around the JSON',
  ],
  ['a web page', /^\s*<(!doctype|html)/i, 'Log in, and download the export again'],
  ['a table (CSV)', /^([^\n]*\n){0,5}(?=[^\n.]{0,200}\btype\b)("?[\w ]{1,40}"?[,;\t]){2}/i, inPanel],
]

/** Returns the Fault for a text that cannot be read, if its format is known. */
export function otherFormat(text: string, file: string): Fault | undefined {
  const found = otherFormats.find(([, pattern]) => pattern.test(text))
  return found && unreadable(`${file} is ${found[0]}`, found[2])
}

const unreadable = (what: string, way: string): Fault =>
  new Fault('config/invalid', `${what}, which the import does not read`, {
    hint: `${way}. Or omit the file to query the name servers.`,
  })

/** Both texts have one character for each octet. The result is undefined for a zone file. Fault config/invalid. */
export function convertedExport(octets: string, file: string): string | undefined {
  const isJson = /^\s*[[{]/.test(octets)
  if (!isJson && !/^[ -]*(rrdatas|routingPolicy):/m.test(octets)) return undefined
  if (isLegacyText(octets)) throw new Fault('config/invalid', `${file} is not in UTF-8: save it as UTF-8`)
  const text = Buffer.from(octets, 'latin1').toString()
  return Buffer.from(isJson ? fromJson(text, file) : fromYaml(text, file)).toString('latin1')
}

function fromYaml(text: string, file: string): string {
  const sets = yamlSets(text, file)
  if (has(sets[0], 'additions') || has(sets[0], 'deletions')) throw otherFormat('additions:', file)
  return googleText(sets, file)
}

const has = <K extends string>(value: unknown, key: K): value is Record<K, unknown> =>
  typeof value === 'object' && value !== null && key in value

function fromJson(text: string, file: string): string {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch (cause) {
    throw new Fault('config/invalid', `${file} is not JSON: ${(cause as Error).message}`, { cause })
  }
  const list: unknown[] = Array.isArray(value) ? value : [value]
  const [first] = list
  const isGoogle = (set: unknown): boolean => has(set, 'rrdatas') || has(set, 'routingPolicy')
  if (has(value, 'ResourceRecordSets')) return route53Text(value, file)
  if (has(first, 'Name') && has(first, 'Type')) return route53Text({ ResourceRecordSets: list }, file)
  if (has(first, 'result') && has(first, 'success')) return cloudflareText(list, file)
  if (has(first, 'content') && has(first, 'proxied')) return cloudflareText([{ result: list }], file)
  if (isGoogle(first)) return googleText(list, file)
  if (has(value, 'rrsets') && Array.isArray(value.rrsets) && isGoogle(value.rrsets[0])) {
    if (!has(value, 'nextPageToken')) return googleText(value.rrsets, file)
    throw new Fault('config/invalid', `${file} has only the first page of the zone`, {
      hint: 'Run `gcloud dns record-sets export`.',
    })
  }
  throw otherFormat(text, file) ?? unreadable(`${file} is JSON of an unknown kind`, inPanel)
}
