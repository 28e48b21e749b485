// The smoke test of a publication or promotion: visit the live version, migrate, try the new version, make it live,
// visit again, and return to the last version if that repairs a page.
//
// A version of plain files cannot fail, so it is only searched for removed pages, while it is uploaded.

import type { CID } from 'multiformats/cid'
import { within } from '../../base/concurrency/within.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { counted } from '../../base/text/counted.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import type { SiteVisits, VisitedPage } from '../../services/publish/api/smoke-test.ts'
import type { GateOptions } from '../gate/gate.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { createSteps } from '../operations/progress.ts'
import { DataChanges } from '../publish/data-changes.ts'
import {
  cidOf,
  contenthashOf,
  type OwnedName,
  ownName,
  pointName,
  requirePointed,
} from '../publish/point-name.ts'
import type { LiveVersion, Session, SessionOptions } from '../publish/publication-session.ts'
import { copiesCheck } from '../publish/store-copies.ts'
import { signGrant, uploadMissingBlocks } from '../publish/upload-missing-blocks.ts'
import { readProtection } from '../rules/keep-protection.ts'
import { lostProtection, protectionOfFile } from '../rules/lost-protection.ts'
import { choosePages, type Page, readVisits, urlOf } from './choose-pages.ts'
import {
  findRemovedPages,
  type RemovedPage,
  removedPagesText,
  summed,
  withoutAssets,
} from './removed-pages.ts'
import { originHint, requestPage } from './request-page.ts'
import {
  brokenFault,
  comparePages,
  failingFault,
  type PageResult,
  type SmokeTarget,
  stateText,
  visitAsVisitor,
  visitPages,
  withSmokeTest,
  workingPages,
} from './smoke-test.ts'
import { traitsOf, type VersionTraits, versionFiles } from './version-files.ts'
import { VersionSmokeTest } from './version-smoke-test.ts'

export interface TestedVersion extends LiveVersion {
  /** Pages that had visitors during the last day, and have status 404 or 410 now. */
  readonly removedPages: readonly RemovedPage[]
}

export interface NextVersion {
  readonly name: OwnedName
  readonly root: CID
  readonly get: GetBlock
  /** Whether the paths of its files say nothing about its pages. */
  readonly isEncrypted?: boolean
}

export interface Deployment {
  /** Addresses of the edges that store the version. */
  readonly holders: readonly string[]
  /** Runs when the live version has been judged. It may change live data, and then records that in `changes`. */
  readonly prepare?: () => Promise<void> | undefined
  readonly changes?: DataChanges | undefined
  readonly goLive: () => Promise<LiveVersion>
}

/** How long the search for removed pages may outlast the upload, if an edge is slow. */
const graceMs = 2000
const confirmedMax = 10
const what = 'the new version'

export class PublicationTest implements Disposable {
  readonly #session: Session
  readonly #options: SessionOptions & GateOptions
  readonly #next: NextVersion
  readonly #smokeTest: VersionSmokeTest
  readonly #ended = new AbortController()
  readonly #traits: Promise<VersionTraits>
  readonly #visits: Promise<SiteVisits>
  readonly #removed: Promise<VisitedPage[] | undefined>
  /** Pages that the edges have answered with 404 or 410 since the version is live. */
  #missing: readonly Page[] = []

  /** Starts to read what visitors have requested. */
  constructor(session: Session, options: SessionOptions & GateOptions, next: NextVersion) {
    this.#session = session
    this.#options = options
    this.#next = next
    this.#smokeTest = new VersionSmokeTest(session, next.name.label, formatCid(next.root))
    const files = versionFiles(next.get, next.root)
    this.#traits = traitsOf(files)
    this.#visits = this.#readVisits()
    this.#removed = this.#visits
      .then(({ visited, seen }) => (next.isEncrypted ? [] : findRemovedPages(files, [...visited, ...seen])))
      .catch(withoutFault)
    // Their errors are thrown where they are awaited, which a failed upload prevents.
    void Promise.allSettled([this.#traits, this.#removed])
  }

  /** Faults: publish/broken, wallet/*, and those of `prepare` and `goLive`. */
  async deploy(deployment: Deployment): Promise<TestedVersion> {
    const { name } = this.#next
    const { holders, changes = new DataChanges() } = deployment
    const { hasFunctions, needsTest } = await this.#traits
    this.#smokeTest.holders = holders
    const isTested = needsTest && !this.#options.skipTrial && name.contenthash !== '0x'
    // First of all, because `prepare` and the edges migrate live data.
    if (hasFunctions && name.contenthash !== '0x' && !this.#isLiveAlready)
      await this.#smokeTest.checkStores(this.#options)
    try {
      if (isTested && (hasFunctions || !this.#isLiveAlready))
        return await this.#withRemovedPages(await this.#deployTested(deployment, changes))
      await deployment.prepare?.()
      if (hasFunctions && !name.isNew) await this.#smokeTest.migrate(changes, false)
      return await this.#withRemovedPages(await deployment.goLive())
    } catch (error) {
      throw changes.explained(error, name.label)
    }
  }

  [Symbol.dispose](): void {
    this.#ended.abort()
  }

  get #isLiveAlready(): boolean {
    return this.#next.name.contenthash === contenthashOf(this.#next.root)
  }

  async #readVisits(): Promise<SiteVisits> {
    const access = (await this.#needsVisits()) ? await this.#smokeTest.access() : undefined
    return readVisits({
      edges: access?.edges ?? [],
      label: this.#next.name.label,
      suffix: this.#options.network.suffix,
      authorization: access?.authorization,
      signal: this.#ended.signal,
    })
  }

  async #needsVisits(): Promise<boolean> {
    const { needsTest, hasFunctions } = await this.#traits
    if (this.#next.name.contenthash === '0x' || (this.#isLiveAlready && !hasFunctions)) return false
    // A warning alone is not worth another question from an external wallet.
    const signsUnasked = this.#options.openWallet === undefined || this.#session.account.wallet.signsUnasked
    return signsUnasked === true || (needsTest && !this.#options.skipTrial)
  }

  async #deployTested(deployment: Deployment, changes: DataChanges): Promise<LiveVersion> {
    const smokeTest = this.#smokeTest
    const pages = choosePages({ ...(await this.#visits), named: (await this.#traits).named })
    const target: SmokeTarget = { edges: smokeTest.edges, pages }
    // The test before going live also sees the named pages that a password or a maintenance page hides.
    const ofLive: SmokeTarget = {
      ...target,
      async visit(edge, page) {
        const answer = await smokeTest.visit('live', edge, page)
        return answer.status === null && !answer.isLate ? visitAsVisitor(target, edge, page) : answer
      },
    }
    const before = await visitPages(target, ofLive)
    const withLiveState = async <T>(action: () => Promise<T>): Promise<T> => {
      try {
        return await action()
      } catch (error) {
        if (!changes.isEmpty) changes.liveState = await stateText(ofLive, workingPages(before))
        throw error
      }
    }
    await withLiveState(async () => {
      await deployment.prepare?.()
      const step = { title: 'the new version is tested', activity: 'testing the new version' }
      await this.#session.steps.step(step, async rename =>
        rename(await this.#tryVersion(target, ofLive, before, changes)),
      )
    })
    const goLive = () => withLiveState(deployment.goLive)
    return this.#isLiveAlready ? goLive() : this.#goLiveOrUndo(target, before, goLive)
  }

  /** Finds what no test before going live shows, such as an access rule whose secret is missing. */
  #goLiveOrUndo(
    target: SmokeTarget,
    before: readonly PageResult[],
    goLive: Deployment['goLive'],
  ): Promise<LiveVersion> {
    let serving = target.edges
    const afterwards = {
      pages: target.pages,
      get edges() {
        return serving
      },
    }
    const switching = async <Live extends LiveVersion | undefined>(done: Promise<Live>): Promise<Live> => {
      const live = await done
      serving = this.#servingEdges(live)
      return live
    }
    return withSmokeTest(afterwards, {
      what,
      before,
      change: () => switching(goLive()),
      undo: () => switching(this.#undo()),
      redo: () => switching(this.#confirmRedo().then(goLive)),
      undoCommand: `inxt rollback ${this.#next.name.label} 1`,
      onWarning: text => this.#warn(text),
      onPassed: ({ missing }) => {
        this.#missing = missing
      },
    })
  }

  /** Migrates, and returns the title of the step. Fault publish/broken. */
  async #tryVersion(
    target: SmokeTarget,
    ofLive: SmokeTarget,
    before: readonly PageResult[],
    changes: DataChanges,
  ): Promise<string> {
    const smokeTest = this.#smokeTest
    const { hasFunctions } = await this.#traits
    if (hasFunctions) await smokeTest.migrate(changes, !this.#isLiveAlready)
    if (this.#isLiveAlready && changes.isEmpty) return 'this version is live already'
    const worked = workingPages(before)
    if (worked.length === 0) return 'note: no page of the live version works, so the new one is not tested'
    const visit: SmokeTarget['visit'] = (edge, page) => smokeTest.visit('new', edge, page)
    const { broken, untested } = await comparePages({ ...target, visit, skipsSilent: true }, before)
    if (broken.length > 0) {
      if (changes.isEmpty) await requireWorkingLive(ofLive, before, broken)
      throw this.#refusal(broken)
    }
    const tested = worked.length - untested.length
    if (tested > 0) return `the new version is tested with ${counted(tested, 'page')}`
    if (this.#isLiveAlready) {
      const { broken } = await comparePages(target, before)
      if (broken.length > 0) throw this.#refusal(broken)
      return 'the migrations are tested'
    }
    return 'note: no edge can test the version, so it is tested when it is live'
  }

  #refusal(broken: readonly PageResult[]): Error {
    const { label } = this.#next.name
    const usual = broken.some(({ status }) => status === 502 || status === 504)
      ? 'Check the address of the origin, and that it runs.'
      : `\`inxt logs ${label}\` shows the errors of functions.`
    const cause = broken.map(originHint).find(Boolean) ?? usual
    if (this.#isLiveAlready)
      return brokenFault('the migration', broken, { meaning: 'This version was live already.', hint: cause })
    return brokenFault(what, broken, {
      meaning: 'It was not made live.',
      hint: cause,
      terminalHint: 'To make the version live anyway, use --skip-trial.',
    })
  }

  /** Points the name back, unless it has changed since. Faults: rule/weakens, publish/*, chain/*, wallet/*. */
  async #undo(): Promise<LiveVersion | undefined> {
    const session = this.#session
    const { account } = session
    const { name, root } = this.#next
    const last = cidOf(name.contenthash)
    await this.#requireSameProtection(last)
    await requirePointed(account, name.label, root)
    // The consent to the cost of the publication does not cover a second transaction.
    await ownName(account, name.label, name.contenthash, session.confirm, createSteps())
    const present = { label: name.label, contenthash: contenthashOf(root) }
    if (last !== undefined) {
      // An undo is urgent, so one copy is enough.
      const delivery = { ...session, copies: 1 }
      const fetchLast = async () =>
        uploadMissingBlocks(
          delivery,
          { root: parseCid(last), blocks: new Map() },
          await signGrant(account.wallet, name.label, last),
        )
      return session.goLive(present, parseCid(last), copiesCheck(delivery, last, fetchLast, 0), {
        isUndo: true,
      })
    }
    // The name followed a source.
    await pointName(account, present, name.contenthash)
    return undefined
  }

  /** Fault rule/weakens if the new version has an access rule that the last one lacks. */
  async #requireSameProtection(last: string | undefined): Promise<void> {
    const next = await readProtection(this.#next.get, this.#next.root)
    if (next.rules.length === 0 && !next.httpsOnly) return
    const earlier = last ? await readProtection(this.#session.blocks.get, parseCid(last)) : protectionOfFile()
    const [lost] = lostProtection(next, earlier)
    if (lost !== undefined) throw new Fault('rule/weakens', `the last version lacks its rule "${lost}"`)
  }

  /** Faults: publish/conflict, chain/*, wallet/*. */
  async #confirmRedo(): Promise<void> {
    const { account, confirm } = this.#session
    const { name, root } = this.#next
    await requirePointed(account, name.label, name.contenthash)
    await ownName(account, name.label, root, confirm, createSteps())
  }

  #servingEdges(live: LiveVersion | undefined): NetworkEdge[] {
    const { edges } = this.#smokeTest
    const serving = edges.filter(edge => live !== undefined && hasVersion(live, edge))
    return serving.length > 0 ? serving : edges
  }

  async #withRemovedPages(live: LiveVersion): Promise<TestedVersion> {
    const byFiles = (await within(realClock, graceMs, this.#removed)) ?? []
    const { visited = [], seen = [] } = this.#missing.length > 0 ? await this.#visits : {}
    const missing = new Set(this.#missing.map(urlOf))
    const byVisits = withoutAssets([...visited, ...seen]).filter(page => missing.has(urlOf(page)))
    // A rule of the site may redirect the page. In this version, no function and no origin answers it.
    const edge = this.#smokeTest.edges.find(one => hasVersion(live, one))
    const answers = edge
      ? await Promise.all(
          byFiles.slice(0, confirmedMax).map(({ host, path }) => requestPage(edge, host, path)),
        )
      : []
    const isStillServed = (i: number): boolean => (answers[i]?.status ?? 404) < 400
    const removedPages = summed([...new Set([...byFiles.filter((_, i) => !isStillServed(i)), ...byVisits])])
    if (removedPages.length > 0) this.#warn(removedPagesText(removedPages))
    return { ...live, removedPages }
  }

  #warn(text: string): void {
    if (this.#options.onWarning) this.#options.onWarning(text)
    else void this.#session.steps.note(text)
  }
}

const hasVersion = ({ edges, refusedBy }: LiveVersion, { address }: NetworkEdge): boolean =>
  edges.some(edge => edge.address === address) && !refusedBy.includes(address)

/** Fault publish/broken if the pages that fail in the new version now fail in the live one too. */
async function requireWorkingLive(
  ofLive: SmokeTarget,
  before: readonly PageResult[],
  broken: readonly PageResult[],
): Promise<void> {
  const urls = new Set(broken.map(urlOf))
  const live = await comparePages(
    ofLive,
    before.filter(page => urls.has(urlOf(page))),
  )
  if (live.broken.length < broken.length) return
  throw failingFault(broken, {
    meaning: 'The live version fails there too, so the new one could not be tested. It was not made live.',
    hint: 'Try again when the live version works.',
    terminalHint: '`inxt doctor` looks for the cause. To make the version live anyway, use --skip-trial.',
  })
}
