// Runs overlay/health/failing-paths.ts: checks paths here, asks other edges over the channel, and answers them.

import * as v from 'valibot'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { fileLimits } from '../../../base/io/file.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { RateLimiter } from '../../../base/limits/rate-limiter.ts'
import type { Infer } from '../../../base/schema.ts'
import type { Handler } from '../../../edge/semantics/message.ts'
import type { RuleCache } from '../../../edge/sites/rule-files.ts'
import { parseNamedPaths, smokeTestFile } from '../../../edge/sites/smoke-test-paths.ts'
import {
  type CheckOutcome,
  FailingPaths,
  type PathCheck,
  pathCheckSchema,
  questionLimits,
  targetLengthMax,
} from '../../../overlay/health/failing-paths.ts'
import type { RealAnswers } from '../../../overlay/health/real-answers.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import type { ContentPart } from '../../content/content-part.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { LiveEdge } from '../../live-edges.ts'
import type { Network } from '../../live-network.ts'
import type { AdmittedTo } from '../../selection/admitted-edges.ts'
import { siteFiles } from '../../site-files.ts'
import { OwnChecks } from '../own-checks.ts'
import { SiteChecks } from '../site-checks.ts'
import { checkPath, checkTimeoutMs } from './check-path.ts'

const turnMs = 1000
/** Well below the timeout here, so that a page that is slow everywhere cannot pass there and fail here. */
const promptMs = 5000

export interface ComparisonParts {
  readonly network: Network
  readonly content: ContentPart
  readonly admittedTo: AdmittedTo
  readonly hostsOf: (label: string) => readonly string[]
  readonly isPrivate: boolean
}

type PartsWithRules = ComparisonParts & { readonly rules: RuleCache }

const questionSchema = v.object({
  label: v.string(),
  check: pathCheckSchema,
  root: v.optional(v.string()),
})
const answerSchema = v.object({
  works: v.boolean(),
  outcome: v.optional(v.picklist(['works', 'fails', 'unavailable', 'unclear'])),
})

export function comparePaths(
  context: EdgeContext,
  parts: PartsWithRules,
  ingress: Handler,
  answers: RealAnswers,
  restored: readonly PathCheck[],
): FailingPaths<LiveEdge> {
  const { log, stack } = context
  const { network, admittedTo } = parts
  const stopped = new AbortController()
  const checks = new OwnChecks({
    answers,
    hostsOf: parts.hostsOf,
    load: checksOfLiveVersions(parts),
    request: check => checkPath(ingress, check),
    random: realRandom,
  })
  const paths = new FailingPaths<LiveEdge>(
    {
      answers,
      checksOf: site => checks.choose(site),
      othersFor: label =>
        (admittedTo(label) ?? network.liveEdges()).filter(
          ({ peer }) => peer !== network.overlay.peer && !network.withdrawals.hasLeft(peer, label),
        ),
      async checkHere(check) {
        if (stopped.signal.aborted) return 'unclear'
        // A verdict ends when its check is no longer part of the site.
        return (await checks.outcomeOf(check)) ?? 'works'
      },
      checkAt: openQuestions(context, parts, checks),
      isPrivate: parts.isPrivate,
      onChange(check, isFailing) {
        const fields = { site: check.label, host: check.host, path: check.target, check: check.kind }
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

function checksOfLiveVersions({ content, network, rules }: PartsWithRules) {
  const files = siteFiles((cid, root, signal) => content.blocks.get(cid, { root, signal }))
  return async (label: string, host: string): Promise<SiteChecks | 'unreadable' | undefined> => {
    const name = network.name(label)
    const root = name && (content.versions.find(label)?.root ?? network.rootOf(name))
    if (root === undefined) return undefined
    const signal = AbortSignal.timeout(promptMs)
    try {
      const found = await files.read(root, smokeTestFile, { bytesMax: fileLimits.text, filesMax: 1 }, signal)
      const { paths } = parseNamedPaths(Buffer.from(found.get(smokeTestFile) ?? []).toString())
      return new SiteChecks(label, host, await rules.load(root, signal, label), paths)
    } catch (error) {
      if (!isFault(error) && !signal.aborted) throw error
      return 'unreadable'
    }
  }
}

function openQuestions(
  context: EdgeContext,
  parts: ComparisonParts,
  checks: OwnChecks,
): (edge: LiveEdge, check: PathCheck) => Promise<CheckOutcome> {
  const { network, content } = parts
  const rootOf = (label: string): string | undefined => content.versions.find(label)?.root
  const byEdge = new RateLimiter(questionLimits.byEdge)
  const bySite = new RateLimiter(questionLimits.bySite)
  const outcomeFor = async (question: Infer<typeof questionSchema>, from: PeerId): Promise<CheckOutcome> => {
    const { label, check, root = rootOf(label) } = question
    const isRegistered = network.registered().some(({ peer }) => peer === from)
    // Results for different versions of the site cannot be compared.
    if (!isRegistered || root !== rootOf(check.label)) return 'unclear'
    const startedAt = realClock.now()
    if (!bySite.take(`${from} ${check.label}`, startedAt)) return 'unclear'
    const outcome = (await checks.outcomeOf(check)) ?? 'unclear'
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
    const question = { label: check.label, root: rootOf(check.label), check }
    return (await ask(peer, question).catch(withoutFault))?.outcome ?? 'unclear'
  }
}
