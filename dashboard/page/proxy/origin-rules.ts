// The fields of the form for an origin, and their place in the text of `_proxy.json`.

import { parseJsonText } from '../../../base/text/json-with-comments.ts'

export interface OriginFields {
  readonly host: string
  /** Space-separated URLs. */
  readonly fallbacks: string
  readonly healthPath: string
  readonly concurrency: string
  readonly http2: boolean
  readonly shield: boolean
  readonly httpsOnly: boolean
}

interface Rules {
  httpsOnly?: boolean | undefined
  allowHttp?: boolean | undefined
  origins?: Record<string, Record<string, unknown>>
  cache?: readonly Readonly<Record<string, unknown>>[]
}

export function rulesIn(text: string): Rules {
  return parseJsonText(text.trim() || '{}') as Rules
}

export const textOfRules = (rules: Rules): string => `${JSON.stringify(rules, null, 2)}\n`

/** The file may spell the origin with a trailing slash or in upper case. */
function keyOf({ origins = {} }: Rules, origin: string): string {
  return Object.keys(origins).find(key => URL.parse(key)?.origin === origin) ?? origin
}

export function readFields(text: string, origin: string): OriginFields {
  const rules = rulesIn(text)
  const {
    host = '',
    fallbacks = [],
    check = '',
    healthPath = check,
    concurrency = '',
    http2,
    shield,
  } = rules.origins?.[keyOf(rules, origin)] ?? {}
  return {
    host: `${host}`,
    fallbacks: [fallbacks].flat().join(' '),
    healthPath: `${healthPath}`,
    concurrency: `${concurrency}`,
    http2: http2 === true,
    shield: Boolean(shield),
    httpsOnly: rules.allowHttp !== true,
  }
}

/** The field takes a path, or a whole health check. */
function checkEntry(text: string) {
  const isPath = text.startsWith('/')
  return { healthPath: isPath ? text : undefined, check: isPath ? undefined : text || undefined }
}

/** Any other text stays text, so that the check of the file names it. */
const numberEntry = (text: string) => (/^\d+$/.test(text) ? Number(text) : text || undefined)

/** Only the fields that differ are written, and all other rules stay. A changed file loses its comments. */
export function withFields(text: string, origin: string, fields: OriginFields): string {
  const before = readFields(text, origin)
  const changed = (Object.keys(fields) as (keyof OriginFields)[]).filter(
    name => fields[name] !== before[name],
  )
  if (changed.length === 0) return text
  const rules = rulesIn(text)
  const key = keyOf(rules, origin)
  const entry = { ...rules.origins?.[key] }
  for (const name of changed) {
    const value = name === 'fallbacks' && fields[name] ? fields[name].split(/[\s,]+/) : fields[name]
    if (name === 'httpsOnly')
      Object.assign(rules, { httpsOnly: undefined, allowHttp: !fields.httpsOnly || undefined })
    else if (name === 'healthPath') Object.assign(entry, checkEntry(fields.healthPath))
    else if (name === 'concurrency') entry[name] = numberEntry(fields.concurrency)
    else entry[name] = value || undefined
  }
  return textOfRules({ ...rules, origins: { ...rules.origins, [key]: entry } })
}

/** Returns the lines between the common beginning and the common end, the removed ones first. */
export function changedLines(before: string, after: string): string[] {
  const old = before.trimEnd().split(/\r?\n/)
  const current = after.trimEnd().split(/\r?\n/)
  while (old.length > 0 && old[0] === current[0]) for (const lines of [old, current]) lines.shift()
  while (old.length > 0 && old.at(-1) === current.at(-1)) for (const lines of [old, current]) lines.pop()
  return [...old.map(line => `- ${line}`), ...current.map(line => `+ ${line}`)]
}
