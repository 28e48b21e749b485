// The smoke test of every change: finds out what visitors get, and after the change what has broken.
//
//   const pages = await pagesOfSite({ edges, label, suffix, authorization })   // or pagesOfEdge(edge)
//   await withSmokeTest({ edges, pages }, { what: 'the rule', change, undo, redo })

import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { asFault, Fault, isFault } from '../../base/fault.ts'
import { type Clock, keepAliveClock, realClock } from '../../base/io/clock.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { type Page, urlOf } from './choose-pages.ts'
import { originHint, outcomeText, type PageAnswer, requestPage, works } from './request-page.ts'

export interface SmokeTarget {
  /** The first edge is asked, and the others confirm a failure. All must have a change when it is judged. */
  readonly edges: readonly EdgeEndpoint[]
  /** The most important page is first. */
  readonly pages: readonly Page[]
  /** Visits the HTTPS port with the site's server name, as browsers do. */
  readonly overHttps?: boolean
  /** Counts a failed connection or handshake as a broken page. Otherwise it is the edge's fault, not the change's. */
  readonly testsEdge?: boolean
  /** Time limit of each round, after which no further page is requested. The default is 20 s. */
  readonly budgetMs?: number
  /** Time limit of one request. The default is 15 s. */
  readonly pageMs?: number
  /** Replaces the request, for a version that is not live yet. */
  readonly visit?: (edge: EdgeEndpoint, page: Page) => Promise<PageAnswer>
  /** Does not ask again for a page without an answer, because `visit` has tried every edge. */
  readonly skipsSilent?: boolean
  readonly clock?: Pick<Clock, 'now' | 'after'>
}

export type PageResult = Page & PageAnswer

export interface Comparison {
  /** Pages that worked before, and fail every time now. */
  readonly broken: readonly PageResult[]
  /** Pages that worked before, and have status 404 or 410 now. */
  readonly missing: readonly PageResult[]
  /** Pages that worked before, and for which no edge could be asked or a rate limit has answered. */
  readonly untested: readonly Page[]
}

const concurrentMax = 4
const defaultBudgetMs = 20_000
/** Pauses before a failure is tried again. A process may be starting, or an edge backing off from an origin. */
const pausesMs = [250, 750, 2000]
const namedMax = 10
const workingSiteText = 'The live site works.'

const isMissing = ({ status }: PageAnswer): boolean => status === 404 || status === 410

/** Whether a block, a password or a maintenance page may have answered in place of the page. */
export const isGuarded = ({ status, isMaintenance }: PageAnswer): boolean =>
  isMaintenance === true || status === 401 || status === 403

/** Returns the pages that a change could break. */
export const workingPages = (results: readonly PageResult[]): PageResult[] =>
  results.filter(page => works(page) && !page.isMaintenance)

/**
 * Returns what visitors get now. A page must work twice, so that a flaky one raises no alarm later; the second visit
 * is made as `again` says. Never throws.
 */
export function visitPages(target: SmokeTarget, again = target): Promise<PageResult[]> {
  let turn = 0
  return withinBudget(target, target.pages, async page => {
    let ownTurn = turn
    let first = await visitAt(target, ownTurn, page)
    // One edge may be down, or fail this page alone.
    if (!works(first) && !first.isLate && target.edges.length > 1) {
      if (first.status === null) turn = ownTurn + 1
      const second = await visitAt(target, ++ownTurn, page)
      if (second.status !== null || first.status === null) first = second
    }
    return works(first) ? visitAt(again, ownTurn, page) : first
  })
}

/** Visits the pages that worked `before` again. Never throws. */
export async function comparePages(target: SmokeTarget, before: readonly PageResult[]): Promise<Comparison> {
  const worked = workingPages(before)
  const results = await withinBudget(target, worked, page => confirmed(target, page))
  const isUntested = ({ status, isLate }: PageResult): boolean =>
    !target.testsEdge && (status === 429 || (status === null && !isLate))
  return {
    broken: results.filter(page => !works(page) && !isUntested(page)),
    missing: results.filter((page, i) => isMissing(page) && !isMissing(worked[i]!)),
    untested: [...results.filter(isUntested), ...worked.slice(results.length)],
  }
}

/** Returns the first answer that works, or else the most telling failure. */
async function confirmed(target: SmokeTarget, page: Page): Promise<PageResult> {
  const { clock = keepAliveClock } = target
  let result = await visitAt(target, 0, page)
  for (const [i, pauseMs] of pausesMs.entries()) {
    if (works(result) || (result.isLate && i > 0)) break
    if (target.skipsSilent && result.status === null && !result.isLate) break
    await new Promise<void>(resolve => clock.after(pauseMs, resolve))
    const next = await visitAt(target, i + 1, page)
    // The test itself may have used up a rate limit, which must not hide the failure.
    if (next.status === 429 && result.status !== null) continue
    if (next.status !== null || (result.status === null && !result.isLate)) result = next
  }
  return result
}

/** Requests a page as a visitor does. A redirect is followed only to a page of the target. Never throws. */
export function visitAsVisitor(
  target: SmokeTarget,
  edge: EdgeEndpoint,
  { host, path }: Page,
): Promise<PageAnswer> {
  const { pages, overHttps, pageMs } = target
  const followsTo = pages.filter(page => page.host === host).map(page => page.path)
  return requestPage(edge, host, path, '', { overHttps, totalMs: pageMs, followsTo })
}

async function visitAt(target: SmokeTarget, turn: number, { host, path }: Page): Promise<PageResult> {
  const { edges, visit = (edge, page) => visitAsVisitor(target, edge, page) } = target
  const edge = edges[turn % edges.length]
  const answer = edge ? await visit(edge, { host, path }) : { status: null, about: 'no edge answers' }
  return { ...answer, host, path }
}

/** The results are those of the first pages, in their order. */
async function withinBudget(
  { clock = realClock, budgetMs = defaultBudgetMs }: SmokeTarget,
  pages: readonly Page[],
  visit: (page: Page) => Promise<PageResult>,
): Promise<PageResult[]> {
  const endAt = clock.now() + budgetMs
  const results = await mapConcurrently(pages, concurrentMax, async page =>
    clock.now() > endAt ? undefined : visit(page),
  )
  return results.filter(result => result !== undefined)
}

export interface Change<Result> {
  /** The subject of a sentence, such as "the rule". */
  readonly what: string
  /** Resolves when the edges of the target have the change. */
  readonly change: () => Promise<Result>
  /**
   * Resolves when the edges have the earlier state again. A Fault says why that is impossible, and has the code
   * rule/weakens if the change protects the site.
   */
  readonly undo: () => Promise<unknown>
  /** Makes the change again after `undo`. */
  readonly redo: () => Promise<Result>
  /** Whether failing pages cause only a warning if the change stays. */
  readonly warnsIfKept?: boolean
  /** The command with which the user undoes the change if `undo` fails. */
  readonly undoCommand?: string
  /** Results of an earlier `visitPages`. */
  readonly before?: readonly PageResult[]
  readonly onWarning?: ((text: string) => void) | undefined
  /** Called if nothing has broken. */
  readonly onPassed?: (comparison: Comparison) => void
}

/**
 * Makes a change. If pages fail afterwards, it is undone, and made again unless one of them then works. Faults:
 * publish/broken, and those of `change`.
 */
export async function withSmokeTest<Result>(target: SmokeTarget, steps: Change<Result>): Promise<Result> {
  const { what, undoCommand, onWarning } = steps
  const before = steps.before ?? (await visitPages(target))
  const result = await steps.change()
  const comparison = await comparePages(target, before)
  const { broken, untested } = comparison
  if (broken.length === 0) {
    if (untested.length > 0) onWarning?.(untestedText(untested))
    steps.onPassed?.(comparison)
    return result
  }
  const brokenUrls = new Set(broken.map(urlOf))
  const checked = [...broken, ...workingPages(before).filter(page => !brokenUrls.has(urlOf(page)))]
  const subject = what.replace(/^./, letter => letter.toUpperCase())
  const remedy = broken.map(originHint).find(Boolean)
  const keep = (meaning: string, hint: string, hasRecovered = false): void => {
    const fault = failingFault(broken, { meaning, hint: remedy ?? hint })
    if (!steps.warnsIfKept && !hasRecovered) throw fault
    onWarning?.([fault.message, meaning, fault.hint].join('\n'))
  }

  const refusal = await steps.undo().then(() => undefined, asFault)
  if (refusal?.code === 'rule/weakens') {
    const hint = `Run \`inxt doctor\`.${undoCommand ? ` To undo the change, run \`${undoCommand}\`.` : ''}`
    keep(`${subject} stays, because ${refusal.message}.`, hint)
    return result
  }
  if (refusal !== undefined) {
    const isReplaced = refusal.code === 'publish/conflict'
    const isPartial = refusal.code === 'publish/timeout'
    const outcome = isReplaced
      ? 'was not undone, because somebody has changed the site since'
      : isPartial
        ? 'may not be undone at every edge'
        : 'could not be undone'
    throw failingFault(broken, {
      meaning: `${subject} ${outcome}: ${sentenceOf(refusal)} ${await stateText(target, checked)}`,
      hint: undoCommand && !isReplaced && !isPartial ? `To undo it, run \`${undoCommand}\`.` : refusal.hint,
    })
  }

  const without = await withinBudget(target, broken, page => confirmed(target, page))
  const repaired = new Set(without.filter(page => works(page) && page.status !== 429).map(urlOf))
  if (repaired.size > 0)
    throw brokenFault(
      what,
      broken.filter(page => repaired.has(urlOf(page))),
      {
        meaning: `${subject} was undone. ${await stateText(target, checked)}`,
        hint: remedy ?? 'Correct it, and try again.',
        terminalHint: 'To keep it anyway, use --skip-trial.',
      },
    )
  const seen = `Without ${what}, ${failureText(without[0]!)}.`
  const again = await steps.redo().catch(error => {
    if (!isFault(error)) throw error
    throw failingFault(broken, {
      meaning: `${seen} So it was to be put back, but that failed: ${sentenceOf(error)}`,
      hint: 'Run `inxt doctor`, and then this command again.',
    })
  })
  const state = await stateText(target, checked)
  keep(`${seen} So it was put back. ${state}`, 'Run `inxt doctor`.', state === workingSiteText)
  return again
}

export const brokenSiteText = 'The live site is broken now'

const sentenceOf = ({ message }: Fault): string => message.replace(/\.?$/, '.')

/** Returns a sentence that says whether pages that were broken work at this moment. */
export async function stateText(target: SmokeTarget, pages: readonly Page[]): Promise<string> {
  if (pages.length === 0) return 'No page of the live site could be tested.'
  const results = await withinBudget(target, pages.slice(0, namedMax), page => confirmed(target, page))
  const failing = results.filter(page => !works(page))
  if (failing.length === 0)
    return results.some(({ status }) => status === 429)
      ? 'A rate limit hides whether the live site works.'
      : workingSiteText
  if (failing.every(({ status, isLate }) => status === null && !isLate))
    return 'No edge answers, so it is not known whether the live site works.'
  return `${brokenSiteText}: ${failing.map(failureText).join(', ')}.`
}

interface Advice {
  readonly meaning: string
  readonly hint: string | undefined
  readonly terminalHint?: string
}

/** The error of a change that is known to be the cause. `what` is the change, such as "the rule". */
export function brokenFault(what: string, broken: readonly PageResult[], advice: Advice): Fault {
  const count = broken.length === 1 ? 'a page' : `${broken.length} pages`
  return pagesFault(`${what} breaks ${count} that worked before:`, broken, advice)
}

/** The error for pages whose failure may have another cause. */
export function failingFault(failing: readonly PageResult[], advice: Advice): Fault {
  const count =
    failing.length === 1 ? 'a page that worked before has' : `${failing.length} pages that worked before have`
  return pagesFault(`${count} failed:`, failing, advice)
}

function pagesFault(title: string, pages: readonly PageResult[], advice: Advice): Fault {
  const lines = pages
    .slice(0, namedMax)
    .map(page => `${failureText(page)}${page.about && `: ${printableText(page.about.slice(0, 500))}`}`)
  if (pages.length > namedMax) lines.push(`and ${pages.length - namedMax} more`)
  return new Fault('publish/broken', [title, ...lines].join('\n'), advice)
}

export function untestedText(pages: readonly Page[]): string {
  const count = pages.length === 1 ? 'one page' : `${pages.length} pages`
  const { host, path } = pages[0]!
  return `The smoke test could not check ${count}, such as ${host}${path}. Open the site to check it.`
}

export const failureText = (page: PageResult): string => `${urlOf(page)} ${outcomeText(page)}`
