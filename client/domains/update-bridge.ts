// Answers the tools that speak RFC 2136 on the owner's own machine. Each update becomes a signed change, so no edge
// needs the secret.
//
// Such tools also query the SOA to find the zone, and some transfer it. The bridge answers from the records that it has
// read, without the records of sites, the addresses of ALIAS targets, and the delegations of zones at the same edges.

import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { memoize } from '../../base/memoize.ts'
import type { Meter } from '../../base/meter.ts'
import { createZoneResponder } from '../../resolver/authoritative/responder.ts'
import { keyAuthor } from '../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { bareSurroundings } from '../../resolver/changes/surroundings.ts'
import { ZoneRecords } from '../../resolver/changes/zone-records.ts'
import type { RespondLater } from '../../resolver/io/serve-options.ts'
import type { Transfer } from '../../resolver/io/stream.ts'
import { createTransferHandler } from '../../resolver/transfer/answer-transfers.ts'
import type { TsigKey } from '../../resolver/transfer/tsig.ts'
import { answerUpdate, type UpdatedZone } from '../../resolver/update/dynamic-update.ts'
import { opcodes } from '../../resolver/wire/codes.ts'
import { flagBits, headerBytes, opcodeOf } from '../../resolver/wire/header.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import type { ChangeResult, RemoteZone } from './remote-zone.ts'

export interface BridgeOptions {
  readonly zone: RemoteZone
  readonly key: TsigKey
  /** The label of the claim's site. */
  readonly site: string | undefined
  readonly nameServers: readonly string[]
  readonly meter: Meter
  onChange(result: ChangeResult): void
  onRefused(why: string): void
}

const nameServersTtlS = 3600

/** The zone must have records. */
export function createBridge(options: BridgeOptions): { respond: RespondLater; transfer: Transfer } {
  const { zone, key, site, meter, onChange, onRefused } = options
  const { apex } = zone.log
  const hosts = options.nameServers.map(host => ({ name: parseName(host), addresses: [] }))
  const around = { ...bareSurroundings, site, hosts, hostsTtlS: nameServersTtlS }
  const recordsOf = (log: ChangeLog): ZoneRecords => new ZoneRecords(log, around, false)
  const zones = memoize(
    () => zone.log,
    log => {
      const content = recordsOf(log)
      const names = [...log.names.all.values()].map(([set]) => set!.name)
      const records = names.flatMap(name => content.at(name, 'transfers').records)
      return [createZone(records, apex)]
    },
  )
  const own = createZoneResponder({ zones, meter })
  const { respond, transfer, isSignedTransfer } = createTransferHandler({
    keys: [key],
    zones,
    respond: own,
    now: Date.now,
    meter,
  })
  const mutex = createKeyedMutex()
  const change: UpdatedZone['change'] = ({ secret }, edit) =>
    mutex('', async () => {
      await zone.read()
      onChange(await zone.change(keyAuthor(secret), 'dynamic update', edit))
    })
  let hasTransferred = false
  const updated: UpdatedZone = {
    apex,
    keys: [key],
    date: Date.now,
    recordsOf,
    hasTransferred: () => hasTransferred,
    history: { isOfEdge: () => false, wasOfTarget: () => false },
    change,
    onRefused,
  }
  return {
    transfer(packet, client) {
      hasTransferred ||= isSignedTransfer(packet)
      return transfer(packet, client)
    },
    respond(packet, client, transport) {
      const flags = packet.length < headerBytes ? 0 : packet[2]! << 8
      if (opcodeOf(flags) !== opcodes.UPDATE || (flags & flagBits.QR) !== 0)
        return respond(packet, client, transport)
      return answerUpdate(Uint8Array.from(packet), updated)
    },
  }
}
