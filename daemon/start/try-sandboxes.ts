// Tries the sandbox of functions and the engine of stores in the running edge. A command cannot do that for it: root
// may create namespaces where the user of the service may not.

import type { EdgeStatus, SelfTestResult } from '../../base/api/edge.ts'
import { type Fault, isFault } from '../../base/fault.ts'
import { startInterval } from '../../base/io/interval.ts'
import { findProgram } from '../../base/io/optional-packages.ts'
import { thisPlatform } from '../../base/io/platform.ts'
import type { Settings } from '../../config/all-settings.ts'
import * as features from '../../features/runtime.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { FunctionRuntime } from '../../services/function-runtime.ts'
import type { Problems } from '../../services/health/problems.ts'
import { tryEngine } from '../../services/key-value/io/try-engine.ts'

const runtime: FunctionRuntime = features
const repeatMs = 60_000

export async function tryFunctions(settings: Settings): Promise<SelfTestResult> {
  if (settings['functions.run'] === 'off')
    return { works: true, what: 'switched off by functions.run', isUnavailable: true }
  if (runtime.tryFunction === undefined)
    return { works: true, what: 'are not part of this program', isUnavailable: true }
  const isRequired = settings['functions.sandbox'] === 'required'
  return runtime.tryFunction(settings).then(
    () => ({ works: true, what: 'run in a sandbox' }),
    error => ({
      ...resultOf(error, isRequired ? 'do not run' : 'have no sandbox'),
      ...((isRequired || findProgram('workerd') === undefined) && { isUnavailable: true }),
    }),
  )
}

export async function tryStores(settings: Settings): Promise<SelfTestResult> {
  if (settings['redis.engine'] === 'off') return { works: true, what: 'have no engine, by redis.engine' }
  return tryEngine(settings['redis.engine']).then(
    path => ({ works: true, what: `use ${engineName(path)} in a sandbox` }),
    error => resultOf(error, 'have no transactions or scripts'),
  )
}

/** Debian installs each server under the name of its file checker. */
function engineName(path: string): string {
  if (path.endsWith('/valkey-check-rdb')) return 'Valkey'
  return path.endsWith('/redis-check-rdb') ? 'Redis' : path
}

function resultOf(error: Fault, effect: string): SelfTestResult {
  if (!isFault(error)) throw error
  return { works: false, what: `${effect}: ${error.message}`, hint: error.hint }
}

/** Repeats each test while it fails. */
export function watchSandboxes(
  { settings, log, stack }: Pick<EdgeContext, 'settings' | 'log' | 'stack'>,
  problems: Problems,
): () => EdgeStatus['sandbox'] {
  let results: EdgeStatus['sandbox']
  const run = async (): Promise<void> => {
    const [functions, stores] = await Promise.all([
      results?.functions.works ? results.functions : tryFunctions(settings),
      results?.stores.works ? results.stores : tryStores(settings),
    ])
    results = { functions, stores }
    // An edge installs a missing runtime by itself, when a function is first called.
    const isWanted = thisPlatform.hasSandbox && settings['functions.sandbox'] === 'required'
    const needsPerson = !functions.works && isWanted && findProgram('workerd') !== undefined
    problems.set('sandbox', needsPerson ? `functions ${functions.what}` : undefined, functions.hint)
  }
  const onError = (err: unknown): void => log.error({ err }, 'testing the sandbox failed because of a bug')
  const first = run().catch(onError)
  stack.defer(() => first)
  stack.defer(startInterval(repeatMs, run, onError))
  return () => results
}
