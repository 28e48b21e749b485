// The routes for IPFS nodes and tools: delegated routing, advertisements for indexers, and the Pinning Service API.

import * as v from 'valibot'
import { defineRoutes } from '../../base/api/route.ts'
import { about } from '../../base/schema.ts'
import { pinObject } from '../../registry-contract/signed/pin-note.ts'

const peers = v.array(
  v.object({
    Schema: v.literal('peer'),
    ID: v.string(),
    Addrs: about(v.array(v.string()), 'Multiaddresses of the trustless gateway of an edge.'),
    Protocols: v.array(v.string()),
  }),
)

const pinStatus = v.object({
  requestid: v.string(),
  status: v.picklist(['queued', 'pinning', 'pinned', 'failed']),
  created: about(v.string(), 'The time in RFC 3339 format.'),
  pin: pinObject,
  delegates: v.array(v.string()),
  info: v.object({ status_details: v.string() }),
})

const optionalText = v.optional(v.string())
const pinning = {
  caller: 'pinner',
  action: 'pin',
  isBelowSites: true,
  rate: { perS: 10, burst: 50 },
} as const
const newPin = {
  ...pinning,
  method: 'POST',
  bytesMax: 12 * 1024,
  body: pinObject,
  response: pinStatus,
} as const

export const ipfsApi = defineRoutes({
  providers: {
    method: 'GET',
    path: '/routing/v1/providers/<cid>',
    summary: 'Returns the edges that store a CID, in the form of the Delegated Routing API of IPFS.',
    caller: 'page',
    rate: { perS: 100, burst: 500 },
    response: v.object({ Providers: peers }),
  },
  peers: {
    method: 'GET',
    path: '/routing/v1/peers/<id>',
    summary: 'Returns the addresses of an edge, in the form of the Delegated Routing API of IPFS.',
    caller: 'page',
    response: v.object({ Peers: peers }),
  },
  advertisement: {
    method: 'GET',
    path: '/ipni/v1/ad/<cid>',
    summary:
      'Returns a block of the advertisements of this edge (IPNI), or with `head` the newest CID, as DAG-JSON.',
    caller: 'anybody',
    response: v.object({}),
  },
  listPins: {
    ...pinning,
    method: 'GET',
    path: '/inxt/pinning/<name>/pins',
    summary:
      'Lists the pin of a site. The routes of pins have the statuses and errors of the Pinning Service API.',
    query: v.object({
      cid: optionalText,
      name: optionalText,
      match: v.optional(v.picklist(['exact', 'iexact', 'partial', 'ipartial']), 'exact'),
      status: v.optional(v.string(), 'pinned'),
      before: optionalText,
      after: optionalText,
      meta: optionalText,
    }),
    response: v.object({ count: v.number(), results: v.array(pinStatus) }),
  },
  addPin: {
    ...newPin,
    path: '/inxt/pinning/<name>/pins',
    summary: 'Publishes a CID as the site. The pin replaces the current one.',
  },
  getPin: {
    ...pinning,
    method: 'GET',
    path: '/inxt/pinning/<name>/pins/<id>',
    summary: 'Returns the status of a pin.',
    response: pinStatus,
  },
  replacePin: {
    ...newPin,
    path: '/inxt/pinning/<name>/pins/<id>',
    summary: 'Replaces the pin with this ID.',
  },
  removePin: {
    ...pinning,
    method: 'DELETE',
    path: '/inxt/pinning/<name>/pins/<id>',
    summary: 'Takes the site offline. If the pin is not live yet, the site keeps its version.',
    response: v.object({}),
  },
})
