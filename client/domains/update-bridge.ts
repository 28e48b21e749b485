// Answers the tools that speak RFC 2136 on the owner's own machine. Each update becomes a signed change, so no edge
// needs the secret.
//
// Such tools also query the SOA to find the zone, and some transfer it. The bridge answers from the records that it has
// read, without the addresses of sites.

import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { memoize } from '../../base/memoize.ts'
import type { Meter } from '../../base/meter.ts'
import { createZoneResponder } from '../../resolver/authoritative/responder.ts'
import { keyAuthor } from '../../resolver/changes/change-key.ts'
import { recordsOfSet } from '../../resolver/changes/record-sets.ts'
import type { RespondLater } from '../../resolver/io/serve-options.ts'
import type { Transfer } from '../../resolver/io/stream.ts'
import { createTransferHandler } from '../../resolver/transfer/answer-transfers.ts'
import type { TsigKey } from '../../resolver/transfer/tsig.ts'
import { answerUpdate } from '../../resolver/update/dynamic-update.ts'
import { opcodes } from '../../resolver/wire/codes.ts'
import { flagBits, headerBytes, opcodeOf } from '../../resolver/wire/header.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import type { ChangeResult, RemoteZone } from './remote-zone.ts'

export interface BridgeOptions {
  readonly zone: RemoteZone
  readonly key: TsigKey
  readonly meter: Meter
  onChange(result: ChangeResult): void
  onRefused(why: string): void
}

/** The zone must have records. */
export function createBridge(options: BridgeOptions): { respond: RespondLater; transfer: Transfer } {
  const { zone, key, meter, onChange, onRefused } = options
  const { apex } = zone.log
  const zones = memoize(
    () => zone.log,
    log => [
      createZone(
        log.recordSets().flatMap(set => recordsOfSet(set, apex)),
        apex,
      ),
    ],
  )
  const own = createZoneResponder({ zones, meter })
  const { respond, transfer } = createTransferHandler({
    keys: [key],
    zones,
    respond: own,
    now: Date.now,
    meter,
  })
  const mutex = createKeyedMutex()
  const change: Parameters<typeof answerUpdate>[1]['change'] = ({ secret }, edit) =>
    mutex('', async () => {
      await zone.read()
      onChange(await zone.change(keyAuthor(secret), 'dynamic update', edit))
    })
  return {
    transfer,
    respond(packet, client, transport) {
      const flags = packet.length < headerBytes ? 0 : packet[2]! << 8
      if (opcodeOf(flags) !== opcodes.UPDATE || (flags & flagBits.QR) !== 0)
        return respond(packet, client, transport)
      return answerUpdate(Uint8Array.from(packet), { apex, keys: [key], date: Date.now, change, onRefused })
    },
  }
}
