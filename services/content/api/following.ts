// The routes for sites that follow an ENS name, a DNSLink, an IPNS key or their pins.

import * as v from 'valibot'
import { defineRoutes } from '../../../base/api/route.ts'
import { about, type Infer } from '../../../base/schema.ts'
import { pinNote } from '../../../registry-contract/signed/pin-note.ts'

const text = (lengthMax: number) => v.pipe(v.string(), v.maxLength(lengthMax))
const root = v.pipe(v.string(), v.regex(/^b[a-z2-7]{7,119}$/))

const state = v.object({
  source: about(v.nullable(text(256)), 'Null if the site follows nothing.'),
  root: about(v.nullable(root), 'The version that this edge serves.'),
  isCurrent: about(v.boolean(), 'The version of the source at the last lookup.'),
  isBusy: about(v.boolean(), 'The edge is looking the source up for the first time, or fetching a version.'),
  problem: about(v.nullable(v.string()), 'Why the last lookup or fetch failed.'),
  note: about(v.optional(pinNote), 'The newest pin of a site that follows its pins.'),
  url: about(
    v.pipe(v.string(), v.regex(/^https?:\/\/[\w.:-]+$/)),
    'The origin of this edge, with HTTPS if it has it.',
  ),
})

export type FollowingState = Infer<typeof state>

export const followingApi = defineRoutes({
  state: {
    method: 'GET',
    path: '/inxt/following/<name>',
    summary: 'Returns what a site follows, and which version this edge serves.',
    caller: 'page',
    query: v.object({ source: about(v.optional(text(256)), 'A source that is being prepared.') }),
    response: state,
  },
  prepare: {
    method: 'POST',
    path: '/inxt/following/<name>',
    summary:
      'Fetches the version of a source before the site follows it. The grant is for the raw CID of `source`.',
    caller: 'publisher',
    action: 'publish',
    rate: { perS: 2, burst: 40 },
    bytesMax: 16 * 1024,
    body: v.object({ source: text(256), note: v.optional(pinNote) }),
    response: v.object({}),
  },
  note: {
    method: 'POST',
    path: '/inxt/following/<name>/note',
    summary: 'Forwards a new pin to another edge, which checks its signatures.',
    caller: 'anybody',
    rate: { perS: 20, burst: 100 },
    bytesMax: 16 * 1024,
    body: pinNote,
    response: v.object({}),
  },
})
