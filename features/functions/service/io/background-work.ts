// Finds out which `waitUntil` work a process still has. workerd does not report it, and drops it even on SIGTERM, so a
// module in the process counts the promises, and the edge asks with a probe request.

import * as v from 'valibot'
import type { Origin } from '../../../../edge/proxy/origin-messages.ts'
import { discard } from '../../../../edge/semantics/body.ts'
import { fieldValue } from '../../../../edge/semantics/message.ts'
import type { BackgroundWork } from '../process-supervisor.ts'
import { namesModuleName } from './request-names.ts'

export const backgroundModuleName = 'inxt-background.js'
/** Stands in for `cloudflare:workers`, which also exports `waitUntil`. */
export const workersModuleName = 'inxt-workers.js'
const workField = 'inxt-background-work'
const namesMax = 10

export const backgroundModule = `import { currentRequest } from './${namesModuleName}'
const examples = new Set()
let count = 0
export const counted = waitUntil => function (work) {
  // A query builder runs again with each call of its method "then".
  const promise = Promise.resolve(work)
  waitUntil.call(this, promise)
  const example = examples.size < ${namesMax} && { request: currentRequest() }
  if (example.request) examples.add(example)
  count++
  const done = () => {
    count--
    examples.delete(example)
  }
  promise.then(done, done)
}
let context
export const withProbe = fetch => (request, env, ctx) => {
  if (context === undefined) {
    context = Object.getPrototypeOf(ctx)
    context.waitUntil = counted(context.waitUntil)
  }
  // Reading request.cf takes as long as a short function.
  if (request.method !== 'OPTIONS' || !request.cf?.probe) return fetch(request, env, ctx)
  const work = JSON.stringify({ count, requests: [...examples].map(one => one.request) })
  return new Response(null, { status: 204, headers: { '${workField}': work } })
}
`

export const workersModule = `import { waitUntil as uncounted } from 'cloudflare:workers'
import { counted } from './${backgroundModuleName}'
export * from 'cloudflare:workers'
export const waitUntil = counted(uncounted)
`

const workSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    count: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
    requests: v.pipe(v.array(v.pipe(v.string(), v.maxLength(200))), v.maxLength(namesMax)),
  }),
)

/** Resolves to undefined without a valid answer. The code of a site can forge the answer, but only about itself. */
export async function probeProcess(client: Origin, routeField: string): Promise<BackgroundWork | undefined> {
  const outcome = await client.request({
    method: 'OPTIONS',
    path: '/',
    fields: [[routeField, '{"probe":true}']],
    body: undefined,
    upgrade: undefined,
    client: '127.0.0.1',
    signal: new AbortController().signal,
  })
  if ('failure' in outcome) return undefined
  discard(outcome.body)
  const parsed = v.safeParse(workSchema, fieldValue(outcome.fields, workField))
  return parsed.success ? parsed.output : undefined
}
