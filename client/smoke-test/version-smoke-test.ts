// Asks edges to run a version before it is live, with the secrets and the data of the live site.
//
// The grant names this process as its holder, so an edge that receives it cannot use it at another one.

import { isFault, withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { DeadlineError } from '../../base/io/http-client.ts'
import { grantLifeMsMax, smokeTestRoot } from '../../registry-contract/signed/upload-grant.ts'
import { refuseMissingMigrations } from '../../services/key-value/api/missing-migrations.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { signedGrant } from '../access/signed-grant.ts'
import { type Finding, type GateOptions, passGate } from '../gate/gate.ts'
import type { PrivateEdges } from '../io/private-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { DataChanges } from '../publish/data-changes.ts'
import type { Session } from '../publish/publication-session.ts'
import type { Page } from './choose-pages.ts'
import type { PageAnswer } from './request-page.ts'

type SmokeTestSession = Pick<Session, 'account' | 'monitor' | 'steps' | 'channel'>

export interface SmokeTestAccess {
  readonly authorization: string
  readonly edges: readonly EdgeEndpoint[]
}

const edgesAsked = 8
const migrationMs = 120_000
/** An edge may have to load a large program first. */
const pageMs = 30_000

const renamedStoreFinding = (stores: string): Finding => ({
  check: 'renamed-store',
  what: `The version replaces ${stores}, which has none of its data`,
  advice:
    'Keep the name of a KV binding. ' +
    'For D1 and R2, keep "database_name" and "bucket_name", or set them to the live names.',
  isTemporary: true,
})

export class VersionSmokeTest {
  readonly #session: SmokeTestSession
  readonly #label: string
  readonly #root: string
  /** Edges that do not run smoke tests, such as those that the site does not admit. */
  readonly #refusing = new Set<NetworkEdge>()
  #channel: Promise<PrivateEdges | undefined> | undefined
  #grant: Promise<string | undefined> | undefined
  /** Addresses of the edges that store the version. */
  holders: readonly string[] = []

  constructor(session: SmokeTestSession, label: string, root: string) {
    this.#session = session
    this.#label = label
    this.#root = root
  }

  /** The live edges; first those that store the version. */
  get edges(): NetworkEdge[] {
    const stores = ({ address }: NetworkEdge): number => Number(this.holders.includes(address))
    return this.#session.monitor
      .live()
      .toSorted((a, b) => stores(b) - stores(a))
      .slice(0, edgesAsked)
  }

  /**
   * Returns the grant of this process, and the edges on the channel where it is valid. Undefined if there is no such
   * channel, or if the owner is a contract that cannot sign. Faults: wallet/*.
   */
  async access(): Promise<SmokeTestAccess | undefined> {
    const channel = await this.#provenChannel()
    const authorization = channel && (await this.#signOnce())
    if (channel === undefined || authorization === undefined) return undefined
    return { authorization, edges: channel.wayTo(this.edges).edges }
  }

  /**
   * The start page and named paths pass access rules. Without an edge that can run the test, the status is null.
   * Faults: wallet/*.
   */
  async visit(
    version: 'live' | 'new',
    first: { readonly address: string },
    { host, path }: Page,
  ): Promise<PageAnswer> {
    const isFirst = ({ address }: NetworkEdge): number => Number(address === first.address)
    const authorization = (await this.access())?.authorization
    for (const edge of this.edges.sort((a, b) => isFirst(b) - isFirst(a))) {
      if (authorization === undefined || this.#refusing.has(edge)) continue
      const call = { ...this.#callTo(edge, authorization, pageMs), body: { version, host, path } }
      try {
        const { status, cause = '' } = await callEdge(await this.#wayTo(edge), publisherApi.tryPage, call)
        return { status, about: cause }
      } catch (error) {
        if (!isFault(error)) throw error
        if (error.cause instanceof DeadlineError) return { status: null, about: '', isLate: true }
        this.#refusing.add(edge)
      }
    }
    return { status: null, about: 'no edge can run the smoke test' }
  }

  /** Stops a version that renames a store. Faults: wallet/*, and those of `passGate`. */
  async checkStores(gate: GateOptions): Promise<void> {
    const authorization = (await this.access())?.authorization
    for (const edge of authorization === undefined ? [] : this.edges) {
      const call = this.#callTo(edge, authorization!, migrationMs)
      const answer = await callEdge(await this.#wayTo(edge), publisherApi.checkStores, call).catch(
        withoutFault,
      )
      if (answer !== undefined) return await passGate(answer.renamedStores.map(renamedStoreFinding), gate)
    }
    await this.#session.steps.note('no edge could check whether the version renames a store')
  }

  /**
   * Applies the migrations of the version. Missing ones are refused if `isStrict`, and noted otherwise.
   * Faults: publish/broken, wallet/*.
   */
  async migrate(changes: DataChanges, isStrict: boolean): Promise<void> {
    const { account, steps } = this.#session
    const label = this.#label
    // A printed transaction may never be sent.
    if (account.wallet.print && !isStrict) return
    if ((await this.#provenChannel()) === undefined) return this.#noteUnchecked()
    const authorization = await this.#signOnce()
    if (authorization === undefined) return
    for (const edge of this.edges) {
      const call = this.#callTo(edge, authorization, migrationMs)
      const answer = await callEdge(await this.#wayTo(edge), publisherApi.migrateVersion, call).catch(
        withoutFault,
      )
      if (answer === undefined) continue
      changes.add(answer.appliedMigrations, answer.restorePoints)
      for (const line of answer.appliedMigrations) await steps.note(line)
      if (isStrict) refuseMissingMigrations(label, answer.missingMigrations)
      for (const { database, cause, isUndone } of answer.missingMigrations) {
        const command = `\`inxt db migrate ${label} --database ${database}\``
        await steps.note(isUndone ? `${cause}, so none was applied` : `${cause}. Run ${command}`)
      }
      return
    }
    await this.#noteUnchecked()
  }

  async #noteUnchecked(): Promise<void> {
    await this.#session.steps.note(
      `no edge could check the migrations. \`inxt logs ${this.#label}\` names any that are missing`,
    )
  }

  /** Undefined if no edge proves its key, as behind a front that lets only plain HTTP through. */
  #provenChannel(): Promise<PrivateEdges | undefined> {
    const open = async (): Promise<PrivateEdges | undefined> => {
      const channel = await this.#session.channel().catch(withoutFault)
      if (channel === undefined) return undefined
      try {
        await Promise.any(this.edges.map(edge => channel.prove(edge)))
        return channel
      } catch (error) {
        for (const cause of (error as AggregateError).errors) withoutFault(cause)
        return undefined
      }
    }
    return (this.#channel ??= open())
  }

  /** Asks the wallet once. */
  async #signOnce(): Promise<string | undefined> {
    const { wallet } = this.#session.account
    const holder = (await this.#provenChannel())?.holder
    const terms = {
      name: this.#label,
      root: smokeTestRoot + this.#root,
      untilAt: Date.now() + grantLifeMsMax,
      holder,
    }
    this.#grant ??= signedGrant(wallet, terms).catch(error => {
      if (!wallet.print || !isFault(error, 'wallet/refused')) throw error
      return undefined
    })
    return this.#grant
  }

  async #wayTo(edge: NetworkEdge): Promise<EdgeEndpoint> {
    return (await this.#provenChannel())?.encrypted(edge) ?? edge
  }

  #callTo(edge: NetworkEdge, authorization: string, timeoutMs: number) {
    return {
      authorization,
      params: { root: this.#root },
      timeoutMs,
      signal: this.#session.monitor.signalOf(edge),
    }
  }
}
