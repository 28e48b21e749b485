// Applies the smoke test (client/smoke-test/) to an upgrade. After a restart, pages get time for a cold start.

import { Fault } from '../../../base/fault.ts'
import { type PollRules, poll } from '../../../base/io/poll.ts'
import { type Page, urlOf } from '../../../client/smoke-test/choose-pages.ts'
import {
  brokenFault,
  comparePages,
  failureText,
  type PageResult,
  type SmokeTarget,
  untestedText,
  visitPages,
} from '../../../client/smoke-test/smoke-test.ts'
import { logHint } from '../edge/systemd-service.ts'

interface PagesOptions {
  readonly hasApplications: boolean
  readonly onWarning: (text: string) => void
  readonly time?: PollRules['time']
}

/** The pages of one protocol. */
interface Visits {
  readonly target: SmokeTarget
  /** The results before the upgrade. */
  readonly before: readonly PageResult[]
  /** The results of the pages that the new release has failed to serve. */
  broken: readonly PageResult[]
}

const firstVisitMs = 60_000
export const startMs = { functions: 45_000, applications: 180_000 }
const pauseMs = 2000

const isAmong = (pages: readonly Page[], page: Page): boolean => pages.some(one => urlOf(one) === urlOf(page))

export class EdgePages {
  readonly #visits: readonly Visits[]
  readonly #options: PagesOptions

  private constructor(visits: readonly Visits[], options: PagesOptions) {
    this.#visits = visits
    this.#options = options
  }

  /** Finds out what visitors get before the upgrade. */
  static async load(targets: readonly SmokeTarget[], options: PagesOptions): Promise<EdgePages> {
    const visits = targets.map(async target => {
      const before = await visitPages({ ...target, budgetMs: firstVisitMs })
      return { target, before, broken: [] }
    })
    return new EdgePages(await Promise.all(visits), options)
  }

  /** Fault edge/not-upgraded names the pages that no longer work. */
  async requireWorking(): Promise<void> {
    await Promise.all(
      this.#visits.map(async visits => {
        visits.broken = await this.#findBroken(visits.target, visits.before)
      }),
    )
    const broken = this.#broken()
    if (broken.length === 0) return
    const advice = { meaning: 'The new release stays.', hint: `Run \`sudo inxt doctor\`. ${logHint}` }
    throw new Fault('edge/not-upgraded', brokenFault('it', broken, advice).message, advice)
  }

  /** Says whether the broken pages work again. Returns undefined if none broke. */
  async stateText(): Promise<string | undefined> {
    if (this.#broken().length === 0) return undefined
    const again = this.#visits.map(({ target, before, broken }) =>
      this.#findBroken(
        target,
        before.filter(page => isAmong(broken, page)),
      ),
    )
    const [failing] = (await Promise.all(again)).flat()
    return failing ? `But ${failureText(failing)} there too.` : 'These pages work again.'
  }

  #broken(): PageResult[] {
    const all = this.#visits.flatMap(({ broken }) => broken)
    return [...new Map(all.map(page => [urlOf(page), page])).values()]
  }

  async #findBroken(target: SmokeTarget, before: readonly PageResult[]): Promise<PageResult[]> {
    const { hasApplications, onWarning, time } = this.#options
    const withinMs = hasApplications ? startMs.applications : startMs.functions
    let broken: PageResult[] = []
    let untested: readonly Page[] = before
    await poll({ withinMs, pauseMs, ...(time && { time }) }, async () => {
      // Pages that fail slowly must not use up the budget of every round.
      const keys = new Set([...untested, ...broken].map(urlOf))
      const pending = [...keys].map(key => before.find(page => urlOf(page) === key)!)
      const found = await comparePages(target, pending)
      broken = [...broken.filter(page => isAmong(found.untested, page)), ...found.broken, ...found.missing]
      untested = found.untested.filter(page => !isAmong(broken, page))
      return broken.length + untested.length === 0
    })
    if (broken.length === 0 && untested.length > 0) onWarning(untestedText(untested))
    return broken
  }
}
