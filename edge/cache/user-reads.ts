// Answers a known user's GET or HEAD for which no public response is stored: with the copy of strangers if it has
// proved to be the same (public-assets.ts), and otherwise from the origin.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { Meter } from '../../base/meter.ts'
import { discard } from '../semantics/body.ts'
import { Canceller } from '../semantics/cancellation.ts'
import { type Answer, emptyResponse, type IngressRequest, withChanges } from '../semantics/message.ts'
import { mayDifferByUser } from './asset-types.ts'
import { confirmCopy, type Fetching } from './confirm-copy.ts'
import { asStranger } from './credentials.ts'
import { useOf, wantsOnlyCached } from './fresh-or-stale.ts'
import type { AssetRequest, PublicAssets } from './public-assets.ts'
import { type FetchFromOrigin, isError, type Outcome } from './request-coalescing.ts'
import { withoutConditions } from './revalidation.ts'
import { type SliceCache, SlicedFile } from './sliced-file.ts'
import { hasStatedLifetime, isCookie } from './storable.ts'
import type { Stored } from './stored-response.ts'

/** A request on its way through the cache. */
export interface CacheRead extends Fetching {
  /** Answers without the copy of strangers. */
  readOwn(): Answer
  fromOutcome(outcome: Outcome, fwd: 'stale'): Answer
  /** Returns the way of another request for the same URL. */
  of(request: IngressRequest): CacheRead & { answer(): Answer }
}

type Cache = SliceCache & { readonly assets: PublicAssets; readonly meter: Meter }

export function readForUser(cache: Cache, read: CacheRead): Answer {
  const { assets, coalescer, now } = cache
  const found = assets.find(read.key, read.request)
  if (found === undefined) return readFromOrigin(cache, read)
  const { copy, stranger } = found
  const isFresh = useOf(copy.freshness, stranger.fields, now()) !== 'validate'
  if (isFresh && !mayDifferByUser(copy.fields, stranger.target)) return readAsStranger(cache, read, found)
  const isSlice = copy.key !== read.key
  if ((isSlice && !isFresh) || read.request.method !== 'GET' || wantsOnlyCached(stranger.fields))
    return readFromOrigin(cache, read)
  const stale = coalescer.fallback.atOnce(read.key, stranger)
  if (stale !== undefined)
    return read.fromOutcome({ kind: 'stored', stored: stale, status: 504, cookies: [] }, 'stale')
  return confirmCopy(cache, read, copy, stranger).then(outcome => {
    const asset = assetRequest(cache, read)
    if (outcome.kind === 'passed')
      return read.fromOutcome({ ...outcome, response: assets.examine(asset, outcome.response) }, 'stale')
    if (isSlice)
      return andThen(readAsStranger(cache, read, found), response => ({
        ...response,
        fields: [...response.fields, ...outcome.cookies],
      }))
    if (outcome.status === 304 && !isFresh && hasStatedLifetime(copy.freshness)) assets.renew(asset)
    return read.fromOutcome(outcome, 'stale')
  })
}

function readFromOrigin(cache: Cache, read: CacheRead): Answer {
  if (read.request.method !== 'GET') return read.readOwn()
  return andThen(read.readOwn(), response => cache.assets.examine(assetRequest(cache, read), response))
}

/** A missing slice is fetched from the origin, which may have closed the file to strangers, or begin a session. */
function readAsStranger(
  cache: Cache,
  read: CacheRead,
  { copy, stranger }: { copy: Stored; stranger: IngressRequest },
): Answer {
  return andThen(read.of(stranger).answer(), response => {
    const { status, fields } = response
    if ((status < 300 || status === 304 || status === 416) && !fields.some(isCookie)) return response
    discard(response.body)
    if (!isError(status)) cache.assets.notePersonal(copy)
    return readFromOrigin(cache, read)
  })
}

function assetRequest(cache: Cache, read: CacheRead): AssetRequest {
  const { key } = read
  const fetchAsStranger: AssetRequest['fetchAsStranger'] = async ({ slicedBytes = 0, mayRevalidate }) => {
    const unwatched = { trace: undefined, interim: () => {} }
    const request = withChanges(asStranger(read.request), unwatched, new Canceller())
    const answered = Promise.withResolvers<number>()
    const fetchOrigin: FetchFromOrigin = async (changes, _isShared, cancellation) => {
      const fields = mayRevalidate ? changes.fields! : withoutConditions(changes.fields!)
      const response = await read.of(request).fetchOrigin({ ...changes, fields }, false, cancellation)
      const { status } = response
      answered.resolve(status)
      if (status < 300 || status === 304) return response
      // A stored refusal may be public, and would then answer the users.
      discard(response.body)
      return emptyResponse(status, [['Cache-Control', 'no-store']])
    }
    const seen = cache.store.find(key, request.fields)
    const arrived =
      seen === undefined && slicedBytes > cache.sliceBytes
        ? new SlicedFile(cache, key, request, fetchOrigin).refreshFirst()
        : cache.coalescer.refresh(key, request, fetchOrigin, seen)
    return { status: await Promise.race([answered.promise, arrived.then(() => 0)]), arrived }
  }
  return { key, request: read.request, fetchAsStranger }
}
