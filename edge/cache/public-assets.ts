// Lets known users have the assets that the cache holds for strangers (docs/design/origins.md).
//
// A user's response is never stored for others. It is only compared with the copy that a request without credentials
// has got. If both are the same, users with the same kinds of credentials get that copy. Pages are never compared,
// because one that is the same for this user may be personal for the next.

import { crc32 } from 'node:zlib'
import { withoutFault } from '../../base/fault.ts'
import { withRuleLifetime } from '../proxy/apply-cache-rule.ts'
import { clientOf } from '../proxy/site-slots.ts'
import {
  type Field,
  fieldValue,
  hasField,
  type IngressRequest,
  type IngressResponse,
} from '../semantics/message.ts'
import { isSameAsset, type Sample, sampled } from './asset-sample.ts'
import { assetKindOf, mayDifferByUser } from './asset-types.ts'
import { controlOf } from './cdn-cache-control.ts'
import { asStranger, credentialsOf, fieldKindOf } from './credentials.ts'
import { useOf } from './fresh-or-stale.ts'
import { varyNames } from './match-vary.ts'
import { freshnessOf, noHeuristic } from './response-age.ts'
import { type Store, sliceKey } from './response-store.ts'
import { withDate } from './revalidation.ts'
import { forbidsStoring, hasStatedLifetime, isTaggedFile, storable } from './storable.ts'
import type { Stored } from './stored-response.ts'
import { type Probe, type StrangerOptions, StrangerRequests } from './stranger-requests.ts'

export interface PublicAssetsOptions extends StrangerOptions {
  readonly store: Store
  readonly sliceBytes: number
  readonly onBug: (error: unknown) => void
}

/** A user's request for an asset. */
export interface AssetRequest {
  readonly key: string
  readonly request: IngressRequest
  /** Stores the copy of strangers. Of a file of `slicedBytes`, the first slice is enough. */
  readonly fetchAsStranger: (how: { slicedBytes?: number; mayRevalidate?: boolean }) => Promise<Probe>
}

/** Stands in place of the names of credentials once a user has got something else than the copy. */
const personalMark = '-'
const markCharactersMax = 2048
/** Time for which the origin is not asked again about an asset of which the edge got no copy. */
const pauseMs = 600_000

export class PublicAssets {
  readonly #options: PublicAssetsOptions
  readonly #strangers: StrangerRequests

  constructor(options: PublicAssetsOptions) {
    this.#options = options
    this.#strangers = new StrangerRequests(options)
  }

  /** Returns the copy of strangers, or its first slice, if this user may have it. */
  find(key: string, request: IngressRequest): { copy: Stored; stranger: IngressRequest } | undefined {
    const { store } = this.#options
    if (!store.has(key) && !(store.hasSlices() && store.has(sliceKey(key, 0)))) return undefined
    const stranger = asStranger(request)
    const copy = this.#copyFor(key, stranger.fields)
    const compared = copy && this.#markOf(copy)?.split('\n')
    return compared && namesOf(request).every(name => compared.includes(name))
      ? { copy, stranger }
      : undefined
  }

  /** Keeps a copy from all users. */
  notePersonal(copy: Stored): void {
    this.#options.hints.setText(markName(copy), personalMark)
  }

  /** Takes the origin's response to a user, and compares it in the background if it may be a public asset. */
  examine(asked: AssetRequest, response: IngressResponse): IngressResponse {
    const { key, request } = asked
    const kind =
      (response.status === 200 || response.status === 206) && assetKindOf(response.fields, request.target)
    // The edge of the visitor compares for itself.
    if (!kind || request.fromEdge) return response
    const stranger = asStranger(request)
    const varied = varyNames(response.fields)
    const isByUser = varied === '*' || varied.some(name => fieldKindOf(name) !== 'plain')
    if (isByUser || forbidsStoring(controlOf(response.fields))) {
      const copy = this.#copyFor(key, stranger.fields)
      if (copy !== undefined) this.notePersonal(copy)
      return response
    }
    // Without a tag, the origin could not confirm the copy.
    if (mayDifferByUser(response.fields, request.target) && !hasField(response.fields, 'etag'))
      return response
    const receivedAt = this.#options.now()
    const { fields } = withRuleLifetime(stranger.proxied, response)
    const whole = { status: 200, fields: withDate(fields, receivedAt) }
    const freshness = freshnessOf(whole, { requestedAt: receivedAt, receivedAt }, noHeuristic)
    const exchange = { request: stranger, response: whole, freshness, sharesCookies: false }
    const hasLifetime = hasStatedLifetime(freshness)
    if (hasLifetime ? !storable(exchange) || storable({ ...exchange, request }) : !isTaggedFile(exchange))
      return response
    const isPlainPicture = kind === 'picture' && hasLifetime && !request.target.includes('?')
    const isAttachment = /^\s*attachment/i.test(fieldValue(fields, 'content-disposition') ?? '')
    const mayBeLink = isAttachment || (kind !== 'code' && !isPlainPicture)
    const hasSlices =
      hasLifetime && (response.status === 206 || fieldValue(fields, 'accept-ranges') === 'bytes')
    return sampled(response, this.#options.sliceBytes, sample => {
      const fetchCopy = () => asked.fetchAsStranger(hasSlices ? { slicedBytes: sample.sizeBytes } : {})
      this.#inBackground(this.#compare(asked, stranger, sample, mayBeLink, fetchCopy))
    })
  }

  /** Renews an expired copy that the origin has confirmed for a user. That says nothing about strangers. */
  renew({ request, fetchAsStranger }: AssetRequest): void {
    const probe = this.#strangers.send(request.target, () => fetchAsStranger({ mayRevalidate: true }))
    this.#inBackground(probe.then(({ arrived }) => arrived))
  }

  async #compare(
    { key, request }: AssetRequest,
    { fields }: IngressRequest,
    sample: Sample,
    mayBeLink: boolean,
    fetchCopy: () => Promise<Probe>,
  ): Promise<void> {
    const { hints, store, now } = this.#options
    const known = this.#copyFor(key, fields)
    if (known !== undefined) {
      if (this.#markOf(known) === personalMark) return
      const isFresh = useOf(known.freshness, [], now()) === 'fresh'
      const isSame = await isSameAsset(sample, known)
      if (isSame && (isFresh || !hasStatedLifetime(known.freshness))) return this.#noteSame(known, request)
      // Without Vary, an uncompressed copy matches every request.
      const hasOtherCoding = codingOf(known) !== codingOf(sample)
      if (isFresh && !hasOtherCoding) return this.notePersonal(known)
    }
    const pauseName = `no copy ${store.hashOf(key)}`
    if (hints.get(pauseName) > now()) return
    if (mayBeLink && known === undefined && !this.#hasSecondUser(key, request)) return
    const { status, arrived } = await this.#strangers.send(request.target, fetchCopy)
    if (status === 0) return
    await arrived
    const copy = status < 300 ? this.#copyFor(key, fields) : undefined
    if (copy !== undefined && (await isSameAsset(sample, copy))) return this.#noteSame(copy, request)
    hints.set(pauseName, now() + pauseMs)
    // Users would get a public placeholder, although no stranger has asked for it.
    if (copy?.isPublic) store.invalidate(key)
    else if (copy !== undefined) this.notePersonal(copy)
  }

  #noteSame(copy: Stored, request: IngressRequest): void {
    const { hints } = this.#options
    const before = this.#markOf(copy)
    const mark = [...new Set([...(before?.split('\n') ?? []), ...namesOf(request)])]
    // Visitors choose the names, so a full list begins again.
    const text = (mark.join().length > markCharactersMax ? namesOf(request) : mark).join('\n')
    if (before !== personalMark && text.length <= markCharactersMax) hints.setText(markName(copy), text)
  }

  /** A link that may be used only a few times belongs to one user, whose cookies or address may change. */
  #hasSecondUser(key: string, { fields, client }: IngressRequest): boolean {
    const { hints, store } = this.#options
    const name = `first user ${store.hashOf(key)}`
    const user = [`${crc32(JSON.stringify(credentialsOf(fields)))}`, clientOf(client)]
    const first = hints.getText(name)?.split(' ')
    if (first === undefined) hints.setText(name, user.join(' '))
    return first?.every((part, i) => part !== user[i]) ?? false
  }

  #copyFor(key: string, fields: readonly Field[]): Stored | undefined {
    const { store } = this.#options
    return store.find(key, fields) ?? store.find(sliceKey(key, 0), fields)
  }

  #markOf(copy: Stored): string | undefined {
    return this.#options.hints.getText(markName(copy))
  }

  #inBackground(work: Promise<unknown>): void {
    work.catch(withoutFault).catch(this.#options.onBug)
  }
}

const codingOf = ({ fields }: Pick<Sample, 'fields'>) => fieldValue(fields, 'content-encoding')

/** A mark ends with the bytes that were compared. */
const markName = ({ bodyId }: Stored): string => `same ${bodyId}`

/** A cookie for the language says nothing about one for a session. Names often contain the number of their user. */
const namesOf = ({ fields }: IngressRequest): string[] =>
  credentialsOf(fields).map(({ kind, name }) => `${kind} ${name.replace(/\d+/g, '0')}`)
