// The edges that the sites of an open network trust with their secrets, code, data, origins and keys
// (docs/design/publishing.md).
//
// Each owner of a name has one signed list. A private network trusts all its servers, and has no lists.

import { Fault } from '../../base/fault.ts'
import { isPlausibleTime } from '../../base/ordered-time.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import type { BaseHost } from '../host.ts'
import type { SharedStatements } from '../statement-exchange.ts'
import type { Verdict } from '../statement-table.ts'
import { type TrustList, trustList, trustText } from './api.ts'
import { type InheritedTrust, inheritedFile, openInheritedTrust } from './inherited-trust.ts'

export type EdgeKeys = ReadonlySet<string>

const nobody: EdgeKeys = new Set()

export class SiteTrust {
  /** Whether the present owner of a site has the data of `owner`, as after a hand-over. */
  hasDataOf = (_label: string, _owner: string): boolean => false
  readonly #host: BaseHost
  readonly #keys = new WeakMap<TrustList, EdgeKeys>()
  readonly #listeners: ((labels: readonly string[], before: EdgeKeys) => void)[] = []
  #lists!: SharedStatements<TrustList>
  #inherited!: InheritedTrust

  static async open(host: BaseHost): Promise<SiteTrust> {
    const trust = new SiteTrust(host)
    trust.#inherited = await openInheritedTrust(host, before => {
      const labels = Array.from(host.registry.names(), ({ label }) => label)
      trust.#changed(
        labels.filter(label => trust.listOf(label) === undefined),
        before,
      )
    })
    trust.#lists = await host.statements.open({
      name: 'trust',
      schema: trustList,
      subjectOf: ({ owner }) => owner,
      // The domains of a former owner still follow that owner's list.
      isNeeded: () => true,
      judge: (label, list, known) => trust.#judge(label, list, known),
      onAdded(label, list, replaced) {
        const before = replaced ?? trust.#listOfSeller(label, list.owner)
        trust.#changed([label], before ? trust.#keysIn(before) : trust.#inherited.keys())
      },
    })
    if (!trust.isIntact()) trust.#announceRepair()
    return trust
  }

  private constructor(host: BaseHost) {
    this.#host = host
  }

  /** While a file is damaged, a site that seems to need no trusted edges may have some. */
  isIntact(): boolean {
    return this.#lists.isIntact() && !this.#host.damage.has(inheritedFile)
  }

  /** After a sale with the data, the seller's list counts until the buyer has signed one. */
  listOf(label: string): TrustList | undefined {
    const owner = this.#host.sites.ownerOf(label) ?? ''
    return this.#lists.get(label, owner) ?? this.#listOfSeller(label, owner)
  }

  /** Returns the same set until the list changes. */
  keysOf(label: string): EdgeKeys {
    return this.#keysOrUnknown(this.listOf(label)) ?? this.#inherited.keys()
  }

  /** Returns the edges in the list of a present or former owner, or undefined if that one has signed none. */
  signedKeysOf(label: string, owner: string): EdgeKeys | undefined {
    return this.#keysOrUnknown(this.#lists.get(label, owner))
  }

  /** Returns the sites whose list names the edge with this key. */
  labelsTrusting(key: string): string[] {
    return this.#lists.labels().filter(label => this.#keysOrUnknown(this.listOf(label))?.has(key))
  }

  /** Returns the edges of sites without a list. */
  inheritedKeys(): EdgeKeys {
    return this.#inherited.keys()
  }

  /** Returns what a command needs to know. Fault net/unreachable. */
  describe(label: string): { list?: TrustList; inherited?: string[] } {
    this.#lists.requireIntact()
    const list = this.listOf(label)
    if (list !== undefined) return { list }
    this.#host.damage.requireIntact(inheritedFile, 'the edges of older sites')
    return this.#inherited.isOlder(label) ? { inherited: [...this.#inherited.keys()] } : {}
  }

  /** The caller checks the right of the signer. Faults: input/invalid, and those of `Statements.add` and `saved`. */
  async replace(label: string, list: TrustList): Promise<void> {
    if (list.owner !== this.#host.sites.ownerOf(label))
      throw new Fault('input/invalid', `${list.owner} is not the owner of ${label}`)
    this.#lists.add(label, list, true)
    if (this.#lists.get(label, list.owner)?.signature !== list.signature)
      throw new Fault('input/invalid', `somebody else has just chosen the edges of ${label}`)
    await Promise.all([this.#lists.saved(), this.#lists.spread(label, list)])
  }

  /** `before` has the edges that these sites trusted until now. */
  onChange(listener: (labels: readonly string[], before: EdgeKeys) => void): void {
    this.#listeners.push(listener)
  }

  /** Fault access/denied. */
  requireSigned(label: string, list: TrustList): void {
    if (signerOfText(trustText(this.#host.networkId, label, list), list.signature) !== list.by)
      throw new Fault('access/denied', 'the signature of the list is not valid for this site and network')
  }

  #announceRepair(): void {
    let isDamaged = true
    this.#host.every(
      () => (isDamaged ? 1000 : 3_600_000),
      'awaiting the lists of trusted edges',
      async () => {
        if (!isDamaged || !this.isIntact()) return
        isDamaged = false
        this.#changed(
          Array.from(this.#host.registry.names(), ({ label }) => label),
          nobody,
        )
      },
    )
  }

  #judge(label: string, list: TrustList, known: TrustList | undefined): Verdict {
    const { sites } = this.#host
    // No command signs a time after an implausible one, so such a list could never be replaced.
    const counts = ({ at }: TrustList): boolean => isPlausibleTime(at, this.#host.date())
    if (!counts(list) || (known !== undefined && counts(known) && !isLater(list, known))) return 'old'
    this.requireSigned(label, list)
    // Only the edge that a command asks knows the scopes of a deploy key, so the others take its word.
    return list.owner === sites.ownerOf(label) && sites.may(list.by, 'trust', label) ? 'new' : 'unproven'
  }

  #listOfSeller(label: string, buyer: string): TrustList | undefined {
    return this.#lists.of(label).find(({ owner }) => owner !== buyer && this.hasDataOf(label, owner))
  }

  /** A damaged file may have had a shorter list. */
  #keysOrUnknown(list: TrustList | undefined): EdgeKeys | undefined {
    return this.#lists.isIntact() ? list && this.#keysIn(list) : nobody
  }

  #keysIn(list: TrustList): EdgeKeys {
    if (!this.#keys.has(list)) this.#keys.set(list, new Set(list.edges))
    return this.#keys.get(list)!
  }

  #changed(labels: readonly string[], before: EdgeKeys): void {
    for (const listener of this.#listeners) listener(labels, before)
  }
}

/** The signature breaks a tie, so that all edges keep the same list. */
const isLater = (list: TrustList, known: TrustList): boolean =>
  list.at === known.at ? list.signature > known.signature : list.at > known.at
