// Checks that one edge of a partner could take over: each host has a certificate, and the right start page.
//
// The expected page follows from the files, so the owner's edges get no request that they would count as a visit.

import { buffer } from 'node:stream/consumers'
import { equalBytes } from '../../../base/bytes.ts'
import { mapConcurrently } from '../../../base/concurrency/map-concurrently.ts'
import { isFault } from '../../../base/fault.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { readFile } from '../../../content/dag/read-file.ts'
import { resolvePath } from '../../../content/dag/resolve-path.ts'
import type { BaseHost } from '../../../services/host.ts'
import type { PartnerWire } from '../../../services/partners/partner-wire.ts'
import { type CopyStore, redirectsIn } from './copy-store.ts'
import type { PlannedSite } from './mirror-plan.ts'

interface CheckOptions {
  readonly host: Pick<BaseHost, 'clock'>
  readonly store: CopyStore
  readonly wire: PartnerWire
}

interface Result {
  readonly subject: string
  readonly dueAt: number
  readonly failure: string | undefined
}

const pauseMs = { passed: 600_000, failed: 3000 }
const runningMax = 8
/** Checks count towards the traffic quota. The size of the whole file is compared too. */
const partBytes = 1024

export class PageChecks {
  readonly #options: CheckOptions
  /** By site. */
  readonly #results = new Map<string, Result>()

  constructor(options: CheckOptions) {
    this.#options = options
  }

  /** Returns undefined until this version has been checked. */
  resultOf(site: PlannedSite): Result | undefined {
    const result = this.#results.get(site.name)
    return result?.subject === subjectOf(site) ? result : undefined
  }

  /** Takes the sites whose live version the edge has. Calls must not overlap. */
  async checkDue(address: string, sites: readonly PlannedSite[]): Promise<void> {
    const { clock } = this.#options.host
    for (const name of this.#results.keys())
      if (!sites.some(site => site.name === name)) this.#results.delete(name)
    const due = sites.filter(site => (this.resultOf(site)?.dueAt ?? 0) <= clock.now())
    await mapConcurrently(due, runningMax, async site => {
      const failure = await this.#failureOf(address, site)
      const dueAt = clock.now() + (failure === undefined ? pauseMs.passed : pauseMs.failed)
      this.#results.set(site.name, { subject: subjectOf(site), dueAt, failure })
    })
  }

  async #failureOf(address: string, site: PlannedSite): Promise<string | undefined> {
    for (const host of site.hosts) {
      const problem = await this.#problemOf(address, host, site).catch(error =>
        isFault(error) ? error.message : Promise.reject(error),
      )
      if (problem !== undefined) return `${host} fails at the partner: ${problem}`
    }
    return undefined
  }

  async #problemOf(address: string, host: string, site: PlannedSite): Promise<string | undefined> {
    const { store, wire } = this.#options
    const root = parseCid(site.root!)
    const get = store.blocksOf(root)
    const file = await resolvePath(get, root, 'index.html')
    const end = file.kind === 'file' ? Math.min(file.sizeBytes, partBytes) : 0
    const page = await wire.visit(address, { host, path: '/', range: end > 0 ? [0, end - 1] : undefined })
    const status = page.status === 206 ? 200 : page.status
    const redirects = await redirectsIn(get, root)
    const match = redirects.find({ segments: [], directory: true, query: '' }, true)?.rule
    // These rules may answer in place of the file.
    const statuses: number[] = [
      ...redirects.rules
        .filter(rule => rule === match || (rule.isForced && rule.origin))
        .map(rule => rule.status),
      ...site.rules.map(rule => (rule.action === 'redirect' ? (rule.status ?? 302) : 403)),
    ]
    if (statuses.includes(status) || (end === 0 && status !== 421 && status < 500)) return undefined
    if (status !== 200 || file.kind !== 'file') return `it answers with status ${status}`
    const expected = await buffer(readFile({ get, cid: file.cid, end }))
    const isSame = page.sizeBytes === file.sizeBytes && equalBytes(page.body.subarray(0, end), expected)
    return isSame ? undefined : 'its content differs'
  }
}

const subjectOf = ({ root, hosts }: PlannedSite): string => `${root} ${hosts}`
