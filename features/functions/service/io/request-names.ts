// Names the request in each line that a function prints. The runtime prints the lines of all requests to one pipe, so
// a module in the process puts the name before the text, and the edge takes it off again.

import { idField } from '../runtime-fields.ts'

export interface NamedRequest {
  /** Method and path, or a cron expression. The query string is omitted because it may be confidential. */
  readonly request: string
  /** The id in the request log. Schedules and calls between functions get their own. */
  readonly requestId: string
}

const mark = 'inxt-request:'
const lengthMax = 200

export const namesModuleName = 'inxt-request-names.js'

/** Module that must run before the site's modules, which may capture the functions of `console`. */
export const namesModule = `import { AsyncLocalStorage } from 'node:async_hooks'
const current = new AsyncLocalStorage()
function describe(request) {
  const cron = request.cf?.schedule?.cron
  const text = cron ? 'schedule ' + cron : request.method + ' ' + new URL(request.url).pathname
  return text.slice(0, ${lengthMax})
}
export const currentRequest = () => current.getStore() && describe(current.getStore().request)
function nameOf(request) {
  const id = request.headers.get('${idField}') ?? crypto.randomUUID().replaceAll('-', '').slice(-16)
  // The first argument of console.log is a format, in which % has a meaning. No path has < or >.
  return '${mark}' + id + describe(request).replaceAll('%', '<') + '>'
}
for (const level of ['debug', 'error', 'info', 'log', 'warn']) {
  const print = console[level].bind(console)
  console[level] = (...values) => {
    const visit = current.getStore()
    if (visit === undefined) return print(...values)
    visit.name ??= nameOf(visit.request)
    return typeof values[0] === 'string' ? print(visit.name + values.shift(), ...values) : print(visit.name, ...values)
  }
}
export const named = fetch => (request, env, ctx) => current.run({ request }, fetch, request, env, ctx)
`

/** Returns the compatibility flags of a site with the one that `namesModule` needs. */
export function withNamesFlag(flags: readonly string[]): string[] {
  return [...flags.filter(flag => !/^(no_)?nodejs_als$/.test(flag)), 'nodejs_als']
}

const namePattern = new RegExp(`^${mark}([0-9a-f]{16})([^>]{1,${lengthMax}})>`)

export function splitName(line: string): { readonly text: string } & Partial<NamedRequest> {
  const [name, requestId, request] = namePattern.exec(line) ?? []
  if (name === undefined) return { text: line }
  return {
    text: line.slice(name.length).trim(),
    request: request!.replaceAll('<', '%'),
    requestId: requestId!,
  }
}
