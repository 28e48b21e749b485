// Runs a real function in the sandbox: it gets a request, calls back into the edge, and returns that answer.

import { utf8 } from '../../../../base/bytes.ts'
import { Fault, isFault } from '../../../../base/fault.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import { workerName } from '../../../../edge/sites/function-routes.ts'
import { parseOptions } from '../../../../services/function-files/options-file.ts'
import { routesOf } from '../../../../services/function-files/route-table.ts'
import { textResponse } from '../binding-messages.ts'
import { startLimitMs } from '../pool-limits.ts'
import { routeField } from '../runtime-fields.ts'
import { startProcess } from './function-process.ts'
import { openProcessClient } from './function-requests.ts'
import { openSandbox, type Sandbox, systemsHint } from './sandbox.ts'

const code = 'export default { fetch: (request, env) => env.ASSETS.fetch(request) }'
/** A status that no error of the runtime has. */
const passed = 202

/** Fault function/unavailable. */
export async function tryFunction(settings: Settings): Promise<void> {
  await callFunction(await openSandbox(), settings).catch(cause => {
    if (!isFault(cause)) throw cause
    throw new Fault('function/unavailable', `a test function failed in the sandbox: ${cause.message}`, {
      hint: systemsHint,
      cause,
    })
  })
}

async function callFunction(sandbox: Sandbox, settings: Settings): Promise<void> {
  const options = parseOptions('{}')
  const routing = {
    paths: [workerName],
    rules: undefined,
    pages: options.pages,
    answersRest: options.answersRest,
    isPrivate: false,
  }
  const routes = routesOf(routing)
  const none = async () => textResponse(503)
  const running = await startProcess({
    program: { options, modules: new Map([[workerName, utf8(code)]]), routing, routes },
    sandbox,
    startCpuMs: startLimitMs(settings),
    heapMb: 64,
    bindings: { kv: none, cache: none, internet: none, assets: async () => textResponse(passed) },
    onLog() {},
    onBug() {},
  })
  const client = openProcessClient(running.origin, settings)
  try {
    const outcome = await client.request({
      method: 'HEAD',
      path: '/',
      fields: [[routeField, JSON.stringify(routes.match([]))]],
      body: undefined,
      upgrade: undefined,
      client: '127.0.0.1',
      signal: new AbortController().signal,
    })
    if ('failure' in outcome) throw new Fault('function/failed', `it did not answer (${outcome.failure})`)
    if (outcome.status !== passed)
      throw new Fault('function/failed', `it answered with status ${outcome.status}`)
  } finally {
    running.end()
    await running.ended
    await client.close()
  }
}
