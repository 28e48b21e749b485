// Generates docs/reference/http-api.md from the tables that the server and the client use.

import * as v from 'valibot'
import { callers, type RouteDefinition } from '../../base/api/route.ts'
import { sizeText } from '../../base/bytes.ts'
import type { Schema } from '../../base/schema.ts'
import { apiTables } from './api-tables.ts'
import { coreOf, type Part, partsOf } from './schema-parts.ts'

export async function httpApiPage(): Promise<string> {
  const tables = await apiTables()
  const index = tables.flatMap(({ routes }) =>
    routes.map(route => `| [\`${title(route)}\`](#${anchor(route)}) | ${route.caller} |`),
  )
  const callerRows = Object.entries(callers).map(([caller, text]) => `| ${caller} | ${text} |`)
  return `# HTTP API

Every edge serves these routes at its own IP address, on its HTTP port. The page is generated from \`base/api/\` and
from the \`api.ts\` or \`api/\` of each service.

\`\`\`sh
curl http://192.0.2.1/inxt/status
\`\`\`

- Bodies are JSON unless a media type is stated. Times are milliseconds since 1970 unless another unit is stated.
- Later versions add fields and keep the present ones. Ignore the fields that you do not know.
- An error has a status of 400 or more, and the fields \`code\`, \`what\`, \`meaning\` and \`hint\`, and sometimes
  \`details\` for INXT's own commands. [Errors](errors.md)
  lists the codes.
- A rate limit applies to each IPv4 address or IPv6 network of callers. Above it, the status is 429.
- The routes for pages are also below \`/.well-known/inxt/\` of every site, in place of \`/inxt/\`.

| caller | who may call |
|---|---|
${callerRows.join('\n')}

A grant is sent as \`Authorization: INXT …\`. \`registry-contract/signed/upload-grant.ts\` defines its form.
Where a private network requires a key, the header \`inxt-proof\` proves it
([decision 76](../decisions/0076-reading-a-private-network-needs-a-key.md)).

| route | caller |
|---|---|
${index.join('\n')}

${tables.flatMap(({ routes }) => routes.map(section)).join('\n')}`
}

const title = ({ method, path }: RouteDefinition): string => `${method} ${path}`
const anchor = (route: RouteDefinition): string =>
  title(route)
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replace(' ', '-')

function section(route: RouteDefinition): string {
  const { summary, query, body, bytesMax, response, upgrade, rate } = route
  const facts = [
    `Caller: ${route.caller}${route.action === undefined ? '' : `, with the right "${route.action}"`}.`,
    route.needsKey && 'A private network refuses callers without one.',
    route.isForTeam && 'A private network that is a team refuses unauthenticated clients.',
    rate && `Rate limit: ${rate.perS} requests per second, ${rate.burst} at once.`,
    body && `Body: ${typeof body === 'string' ? `\`${body}\`, ` : ''}at most ${sizeText(bytesMax!)}.`,
    typeof response === 'string' && `Response: \`${response}\`.`,
    upgrade && `Upgrade: \`${upgrade}\`.`,
  ]
  const parts = [
    `## \`${title(route)}\``,
    summary,
    facts.filter(Boolean).join(' '),
    table('parameter', query),
    table('field of the body', body),
    table('field of the response', response),
  ]
  return `${parts.filter(Boolean).join('\n\n')}\n`
}

function table(head: string, schema: Schema | string | undefined): string {
  const rows = typeof schema === 'object' ? fieldRows(schema, '') : []
  return rows.length === 0 ? '' : [`| ${head} | type | notes |`, '|---|---|---|', ...rows].join('\n')
}

function fieldRows(schema: Part, prefix: string): string[] {
  const { entries = {}, item } = coreOf(schema)
  if (item !== undefined) return fieldRows(item, `${prefix}[]`)
  return Object.entries(entries).flatMap(([name, field]) => {
    const path = prefix === '' ? name : `${prefix}.${name}`
    const notes = v.getDescription(field as Schema) ?? ''
    return [`| \`${path}\` | ${typeText(field)} | ${notes} |`, ...fieldRows(field, path)]
  })
}

function typeText(schema: Part): string {
  const parts = partsOf(schema)
  const find = (type: string): Part | undefined => parts.find(part => part.type === type)
  const [optional, length, value] = ['optional', 'max_length', 'max_value'].map(find)
  const hasDefault = optional?.default !== undefined && optional.default !== ''
  return [
    `${coreText(coreOf(schema))}${find('nullable') ? ' or null' : ''}`,
    length && `length up to ${length.requirement}`,
    value && Number(value.requirement) < 1e9 && `up to ${value.requirement}`,
    optional && (hasDefault ? `default ${optional.default}` : 'optional'),
  ]
    .filter(Boolean)
    .join(', ')
}

function coreText({ type, item, value, options, literal }: Part): string {
  if (item !== undefined) return `list of ${coreText(coreOf(item))}s`
  if (value !== undefined) return `${coreText(coreOf(value))}s by name`
  if (options !== undefined) {
    const texts = options.map(one => (typeof one === 'object' ? coreText(coreOf(one)) : `\`${one}\``))
    return [...new Set(texts)].join(', ')
  }
  if (type === 'literal') return `\`${literal}\``
  if (type === 'custom') return 'object'
  return type === 'unknown' ? 'value' : type
}
