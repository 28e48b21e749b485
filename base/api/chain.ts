// The profile of the network, and the built-in chain of a private network.

import * as v from 'valibot'
import { about, hex, type Infer, wholeNumber } from '../schema.ts'
import { defineRoutes } from './route.ts'

const envelope = v.object({
  key: about(hex(32), 'The Ed25519 key of the edge that wrote the text.'),
  text: about(v.string(), 'A message in JSON.'),
  signature: hex(64),
})
export type Envelope = Infer<typeof envelope>

/** Envelope payload that asks an edge to take over. `at` is in ms since the epoch. */
export const failoverRequest = v.object({ at: v.number(), without: v.array(v.string()) })

/** Request for a preview of what a repair would discard. Pass the returned hash as `discard` to run the repair. */
export const repairRequest = v.object({ at: v.number(), discard: v.optional(hex(32)) })

const id = v.union([v.pipe(v.string(), v.maxLength(100)), v.number()])

export const chainApi = defineRoutes({
  profile: {
    method: 'GET',
    path: '/.well-known/inxt-network.json',
    summary: 'Returns the profile of the network, for `inxt network add`. The suffix serves it too.',
    caller: 'anybody',
    response: v.object({
      version: v.number(),
      suffix: v.string(),
      rpc: about(v.string(), 'On an open network, it is the setting `chain.publicRpc`.'),
      addresses: v.unknown(),
      edges: v.array(
        v.object({
          address: v.string(),
          dnsPort: v.number(),
          httpPort: v.number(),
          httpsPort: v.number(),
          overlayPort: v.number(),
          peerKey: v.optional(hex(32)),
        }),
      ),
    }),
  },
  rpc: {
    method: 'POST',
    path: '/inxt/chain/rpc',
    summary: 'Answers JSON-RPC from the copy of the built-in chain. Only members can send transactions.',
    caller: 'anybody',
    bytesMax: 80 * 1024,
    body: v.object({
      id,
      method: v.pipe(v.string(), v.maxLength(100)),
      params: v.optional(v.array(v.unknown()), []),
    }),
    response: v.object({
      jsonrpc: v.string(),
      id,
      result: v.optional(v.unknown()),
      error: v.optional(v.object({ code: v.number(), message: v.string(), data: v.string() })),
      edges: about(v.string(), 'The URLs of the edges, with their keys.'),
      signature: about(hex(64), 'The edge signs the request together with the response.'),
    }),
  },
  sync: {
    method: 'POST',
    path: '/inxt/chain/sync',
    summary: 'Returns the blocks that the caller lacks. The request of an edge confirms those that it has.',
    caller: 'anybody',
    bytesMax: 128 * 1024,
    rate: { perS: 50, burst: 200 },
    body: envelope,
    response: envelope,
  },
  takeOver: {
    method: 'POST',
    path: '/inxt/chain/take-over',
    summary: "Makes this edge the sequencer. The request must be signed with the edge's own key.",
    caller: 'anybody',
    bytesMax: 16 * 1024,
    rate: { perS: 1, burst: 10 },
    body: envelope,
    response: v.object({
      height: wholeNumber,
      isChanged: about(v.boolean(), 'False if the edge was the sequencer already.'),
      isConfirmed: about(v.boolean(), 'False while changes wait for a second edge.'),
      unreachable: about(v.array(v.string()), 'The addresses of the edges that did not answer.'),
    }),
  },
  repair: {
    method: 'POST',
    path: '/inxt/chain/repair',
    summary:
      "Shows or discards this edge's side of a split chain. The request must be signed with the edge's own key.",
    caller: 'anybody',
    bytesMax: 16 * 1024,
    rate: { perS: 1, burst: 10 },
    body: envelope,
    response: v.object({
      split: about(
        v.optional(
          v.object({
            edge: about(v.string(), 'The address of an edge with the chain that stays.'),
            from: about(wholeNumber, 'The first block that is discarded.'),
            to: wholeNumber,
            hash: about(hex(32), 'The hash of the last block that is discarded.'),
            changes: about(v.array(v.string()), 'What these blocks have changed, in words.'),
          }),
        ),
        'Absent if the chain has not split.',
      ),
      file: about(v.optional(v.string()), 'The blocks were discarded, and are kept in this file.'),
    }),
  },
})
