// Turns the answer of Cloudflare's API to `GET /zones/ID/dns_records` into the zone file that Cloudflare would export.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { type Infer, parse, wholeNumber } from '../../base/schema.ts'
import { quoted } from '../../resolver/wire/zone-file-words.ts'
import { absolute, oneLine, oneWord } from './route53-json.ts'

const flag = v.nullish(v.boolean())

const record = v.object({
  name: oneWord,
  type: oneWord,
  content: v.optional(v.string()),
  /** Some clients of the API save a CAA record only in parts. */
  data: v.nullish(
    v.object({
      flags: v.optional(v.unknown()),
      tag: v.optional(v.unknown()),
      value: v.optional(v.unknown()),
    }),
  ),
  ttl: v.optional(wholeNumber, 1),
  priority: v.nullish(wholeNumber),
  proxied: flag,
  comment: v.optional(v.unknown()),
  tags: v.optional(v.unknown()),
  settings: v.nullish(v.object({ flatten_cname: flag, ipv4_only: flag, ipv6_only: flag })),
})

const page = v.object({
  result: v.nullable(v.array(record)),
  errors: v.nullish(v.array(v.object({ message: oneLine }))),
  result_info: v.nullish(v.object({ total_count: v.optional(wholeNumber) })),
})

/** `pages` are the answers for one zone. Fault config/invalid. */
export function cloudflareText(pages: readonly unknown[], file: string): string {
  const parsed = pages.map(one => parse(page, one, 'config/invalid', file))
  const failed = parsed.find(({ result }) => result === null)
  if (failed !== undefined) {
    const why = failed.errors?.[0]?.message.slice(0, 200) ?? 'it has no records'
    throw new Fault('config/invalid', `${file} is an error from Cloudflare's API: ${why}`)
  }
  const lines = new Set(parsed.flatMap(({ result }) => result!.map(one => lineOf(one, file))))
  const total = parsed[0]?.result_info?.total_count ?? 0
  if (lines.size < total) {
    throw new Fault('config/invalid', `${file} has only ${lines.size} of the ${total} records of the zone`, {
      hint: `Ask again with ?per_page=${total}, or join all pages with \`jq -s\`.`,
    })
  }
  return [...lines].join('\n')
}

function lineOf(one: Infer<typeof record>, file: string): string {
  const data = parse(
    oneLine,
    dataOf(one, contentOf(one, file)),
    'config/invalid',
    `${file}: the content of ${one.name}`,
  )
  const settings = Object.entries(one.settings ?? {}).filter(([, isOn]) => isOn)
  const tags = [
    `cf-proxied:${one.proxied === true}`,
    ...settings.map(([name]) => `cf-${name.replace('_', '-')}`),
  ]
  // The text itself could be mistaken for a tag, or have line breaks.
  const note = [one.comment, one.tags].flat().some(Boolean) ? 'comment ' : ''
  return `${absolute(one.name)} ${one.ttl} ${one.type} ${data} ; ${note}cf_tags=${tags}`
}

function contentOf({ name, type, content, data }: Infer<typeof record>, file: string): string {
  if (content !== undefined) return content
  if (type.toUpperCase() === 'CAA' && typeof data?.value === 'string')
    return `${data.flags} ${data.tag} ${data.value}`
  throw new Fault('config/invalid', `${file}: the ${type} record of ${name} has no content`, {
    hint: "Use the zone file that Cloudflare's dashboard exports.",
  })
}

function dataOf({ type, priority }: Infer<typeof record>, content: string): string {
  const kind = type.toUpperCase()
  const text = (raw: string): string => (/^".*"$/.test(raw) ? raw : quoted(Buffer.from(raw)))
  if (kind === 'TXT' || kind === 'SPF') return text(content)
  const data = content.trim()
  const words = data.split(/\s+/)
  if (kind === 'CAA') return data.replace(/^(\d+\s+\w+\s+)(.*)/, (_, head, value) => head + text(value))
  if (kind === 'LOC') return data.replace(/^IN LOC /, '')
  // The priority is a field of its own.
  const first = words.length === { MX: 1, URI: 2, SRV: 3 }[kind] ? `${priority ?? ''} ` : ''
  if (kind === 'URI') return first + [...words.slice(0, -1), text(words.at(-1)!)].join(' ')
  return first + (['CNAME', 'MX', 'NS', 'PTR', 'SRV'].includes(kind) ? absolute(data) : data)
}
