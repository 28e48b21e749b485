// Has an edge try the key-value store, databases, buckets and secrets of a site. A start page may work without them.

import type { ProblemKind } from '../../base/api/edge.ts'
import { isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { storeCheckApi } from '../../services/key-value/api/store-check.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { type EdgeReport, requireLive } from '../edges/status.ts'
import { type Checks, notApplicable, notChecked, nothingFound, orElse, warning } from './check-result.ts'
import { leavingUnknown, visitorsFail } from './verdict.ts'

const name = 'store'
/** An edge looks for the leader of a store for up to 25 s. */
const timeoutMs = 30_000
const failuresMax = 3
/** Problems that can stop a store or a function, or that can follow from that. */
const kindsOfStores: readonly string[] = [
  'clock',
  'damage',
  'disk',
  'edge',
  'engine',
  'errors',
  'sandbox',
] satisfies ProblemKind[]

/** Each store that is tried may start a process, so the check of a whole network needs a reason for it. */
export function mayFailStores({ status }: EdgeReport): boolean {
  return status === undefined || status.problems.some(({ kind }) => kindsOfStores.includes(kind))
}

/** Only functions make visitors depend on the stores. `hasFunctions` is called only if the check does not pass. */
export async function checkStores(
  reports: readonly EdgeReport[],
  site: string,
  hasFunctions: () => Promise<boolean | undefined>,
): Promise<Checks> {
  if (reports.every(({ status }) => status === undefined)) return [notChecked(name, 'no edge answers')]
  const untried = async (why: string, hint: string): Promise<Checks> =>
    (await hasFunctions()) === false
      ? notApplicable
      : [leavingUnknown('readers', notChecked(name, printableText(why), printableText(hint)))]
  try {
    const { failures, isComplete, lacksSecret } = await askInTurn(requireLive(reports), ({ edge }) =>
      callEdge(edge, storeCheckApi.check, { params: { name: site }, timeoutMs }),
    )
    if (failures.length === 0 && !isComplete)
      return await untried(`too few edges answer to find the stores of ${site}`, 'Start the other edges.')
    const result = failures.length > 0 && (await hasFunctions()) !== false ? visitorsFail : warning
    const lines = failures.slice(0, failuresMax).map(({ what, hint }) => {
      const remedy = hint.includes('`inxt doctor`') ? 'It resumes when enough edges run and can write.' : hint
      return result(name, printableText(what), printableText(remedy))
    })
    if (lacksSecret) {
      const hint = `The error page of its functions names it. Set it: inxt secret set NAME ${site}`
      lines.push(visitorsFail('secrets', `a secret that ${site} declares is not set`, hint))
    }
    return orElse(lines, nothingFound)
  } catch (error) {
    if (!isFault(error)) throw error
    return await untried(`no edge has tried the stores of ${site}: ${error.message}`, error.hint)
  }
}
