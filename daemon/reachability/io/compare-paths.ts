// Runs overlay/health/failing-paths.ts: checks paths here, asks other edges over the channel, and answers them.

import * as v from 'valibot'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { RateLimiter } from '../../../base/limits/rate-limiter.ts'
import type { Infer } from '../../../base/schema.ts'
import type { Handler } from '../../../edge/semantics/message.ts'
import { resolveHost } from '../../../edge/sites/host-names.ts'
import { type CheckOutcome, FailingPaths, questionLimits } from '../../../overlay/health/failing-paths.ts'
import {
  type PathCheck,
  pathCheckSchema,
  shownPath,
  targetLengthMax,
} from '../../../overlay/health/path-checks.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import type { ContentPart } from '../../content/content.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { LiveEdge } from '../../live-edges.ts'
import type { Network } from '../../live-network.ts'
import type { AdmittedTo } from '../../selection/admitted-edges.ts'
import { checkPath, checkTimeoutMs } from './check-path.ts'

const turnMs = 1000
/** Well below the timeout here, so that a page that is slow everywhere cannot pass there and fail here. */
const promptMs = 5000

export interface ComparisonParts {
  readonly network: Network
  readonly content: Pick<ContentPart, 'versions'>
  readonly admittedTo: AdmittedTo
  readonly labelOfDomain: (host: string) => string | undefined
  readonly isPrivate: boolean
}

/** Edges up to release 0.5.0 read only the label, and check the start page. */
const questionSchema = v.object({
  label: v.string(),
  check: v.optional(pathCheckSchema),
  root: v.optional(v.string()),
})
const answerSchema = v.object({
  works: v.boolean(),
  outcome: v.optional(v.picklist(['works', 'fails', 'unavailable', 'unclear'])),
})

export function comparePaths(
  context: EdgeContext,
  parts: ComparisonParts,
  ingress: Handler,
  restored: readonly PathCheck[],
): FailingPaths<LiveEdge> {
  const { settings, log, stack } = context
  const { network, admittedTo } = parts
  const stopped = new AbortController()
  const paths = new FailingPaths<LiveEdge>(
    {
      othersFor: label =>
        (admittedTo(label) ?? network.liveEdges()).filter(
          ({ peer }) => peer !== network.overlay.peer && !network.withdrawals.hasLeft(peer, label),
        ),
      async checkHere(check) {
        if (stopped.signal.aborted) return 'unclear'
        // A domain that has left its site has no failing path any more.
        return isOfSite(context, parts, check) ? checkPath(ingress, check, settings['edge.address']) : 'works'
      },
      checkAt: openQuestions(context, parts, ingress),
      isPrivate: parts.isPrivate,
      onChange(check, isFailing) {
        const fields = { site: check.label, host: check.host, path: shownPath(check), check: check.kind }
        if (isFailing)
          log.warn(fields, 'a path fails here and works at other edges, so this edge leaves the site')
        else log.info(fields, 'a path no longer fails only here, so this edge returns to the site')
      },
      now: realClock.now,
      delay: delayMs => delay(delayMs, stopped.signal),
      random: realRandom,
    },
    restored,
  )
  const onError = (err: unknown): void => log.error({ err }, 'comparing failed paths failed')
  stack.defer(startInterval(turnMs, async () => void paths.turn().catch(onError), onError))
  stack.defer(() => stopped.abort())
  return paths
}

/** False for previews and tunnels, and for the edge's own hosts, which another edge must not reach through a check. */
function isOfSite({ settings }: EdgeContext, parts: ComparisonParts, { label, host }: PathCheck): boolean {
  const target = resolveHost(host, [settings['edge.suffix']], parts.labelOfDomain)
  return target.kind === 'site' && target.label === label && parts.network.name(label) !== undefined
}

function openQuestions(
  context: EdgeContext,
  parts: ComparisonParts,
  ingress: Handler,
): (edge: LiveEdge, check: PathCheck) => Promise<CheckOutcome> {
  const { network, content } = parts
  const rootOf = (label: string): string | undefined => content.versions.find(label)?.root
  const byEdge = new RateLimiter(questionLimits.byEdge)
  const bySite = new RateLimiter(questionLimits.bySite)
  const outcomeFor = async (question: Infer<typeof questionSchema>, from: PeerId): Promise<CheckOutcome> => {
    const { label, root = rootOf(label) } = question
    const host = `${label}.${context.settings['edge.suffix']}`
    const { check = { label, host, target: '/', kind: 'page' } } = question
    const asker = network.registered().find(({ peer }) => peer === from)
    // Results for different versions of the site cannot be compared.
    if (asker === undefined || !isOfSite(context, parts, check) || root !== rootOf(check.label))
      return 'unclear'
    const startedAt = realClock.now()
    if (!bySite.take(`${from} ${check.label}`, startedAt)) return 'unclear'
    const outcome = await checkPath(ingress, check, asker.address)
    return outcome === 'works' && realClock.now() - startedAt > promptMs ? 'unclear' : outcome
  }
  const ask = openJsonRequests(network.overlay.channel, context.log, {
    name: 'start-page',
    request: questionSchema,
    response: answerSchema,
    bytesMax: 2 * targetLengthMax + 1024,
    timeoutMs: checkTimeoutMs + 2000,
    admit(from) {
      if (!byEdge.take(from, realClock.now())) throw new Fault('net/limited', 'too many checks of paths')
    },
    async answer(question, from) {
      const outcome = await outcomeFor(question, from)
      return { works: outcome === 'works', outcome }
    },
  })
  return async ({ peer }, check) => {
    const { label, kind, target } = check
    // Edges up to release 0.5.0 refuse a question above 256 bytes.
    const isImplied =
      kind === 'page' && target === '/' && check.host === `${label}.${context.settings['edge.suffix']}`
    const question = { label, root: rootOf(label), ...(!isImplied && { check }) }
    const answer = await ask(peer, question).catch(withoutFault)
    return outcomeIn(answer, isImplied)
  }
}

/** An edge up to release 0.5.0 answers for the start page below the suffix, whatever the question was. */
export function outcomeIn(answer: Infer<typeof answerSchema> | undefined, isImplied: boolean): CheckOutcome {
  if (answer?.outcome !== undefined) return answer.outcome
  if (answer === undefined || !isImplied) return 'unclear'
  return answer.works ? 'works' : 'fails'
}
