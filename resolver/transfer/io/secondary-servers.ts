// The secondaries of a standalone server: which server may transfer which zone with which key, and notifications of
// new versions.
//
// A transfer requires a known address and a key. Any key in the file is accepted; the first one signs notifications.

import { stat } from 'node:fs/promises'
import { isIPv6 } from 'node:net'
import { Fault, isFault } from '../../../base/fault.ts'
import { readTextFile, unreadable } from '../../../base/io/file.ts'
import type { ListenAddress } from '../../../base/io/listen.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import type { Log } from '../../../base/io/log.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import type { Meter } from '../../../base/meter.ts'
import type { Respond } from '../../authoritative/responder.ts'
import type { LimitOptions } from '../../authoritative/response-rate-limit.ts'
import { type Name, nameText, parseName } from '../../wire/name.ts'
import type { Zone } from '../../zone/zone.ts'
import { createTransferHandler, type TransferHandler } from '../answer-transfers.ts'
import { soaOf } from '../axfr-messages.ts'
import { createJournal, type Journal } from '../ixfr-journal.ts'
import type { TsigKey } from '../tsig.ts'
import { parseTsigKeys } from '../tsig-key-file.ts'
import type { JournalFiles } from './ixfr-journal-files.ts'
import { notify } from './notify.ts'

export interface Transfers {
  /** Wraps the responder. */
  wrap(respond: Respond, meter: Meter, limit?: LimitOptions): TransferHandler
  /** Records the changes of every zone that was replaced since the last call, then notifies its secondaries. */
  notify(from: readonly ListenAddress[]): void
  [Symbol.dispose](): void
}

/**
 * `wanted` has items such as `example.com=192.0.2.1,192.0.2.2:5300`. Returns undefined without items. Throws Fault
 * `input/invalid`, `config/unreadable` or `config/invalid`.
 */
export async function openTransfers(
  wanted: readonly string[],
  keyFile: string | undefined,
  zones: () => readonly Zone[],
  log: Log,
  journalFiles?: JournalFiles,
): Promise<Transfers | undefined> {
  if (wanted.length === 0 && keyFile === undefined) return undefined
  if (keyFile === undefined) {
    throw new Fault('input/invalid', '--transfer needs --tsig-file: transfers require a key', {
      hint: 'tsig-keygen NAME > FILE creates one, for both servers.',
    })
  }
  const keys = parseTsigKeys(await secretText(keyFile), keyFile)
  const peers = new Map<Name, ListenAddress[]>()
  for (const word of wanted) {
    const [apex, addresses] = peersOf(word)
    const zone = zones().find(zone => zone.apex === apex)
    if (zone === undefined) {
      throw new Fault('input/invalid', `--transfer ${word}: the zone ${nameText(apex)} is not served`)
    }
    if (zone.sets === undefined && zone.isUnavailable !== true) {
      throw new Fault(
        'input/invalid',
        `--transfer ${word}: this zone is signed online, so it cannot be transferred`,
        {
          hint: 'Sign it in advance with `inxt domain zone sign`, or serve it without secondaries.',
        },
      )
    }
    peers.set(apex, [...(peers.get(apex) ?? []), ...addresses])
  }
  const journal = createJournal()
  for (const zone of zones()) {
    const kept =
      peers.has(zone.apex) && zone.isUnavailable !== true ? await journalFiles?.read(zone) : undefined
    if (kept !== undefined) journal.restore(zone, kept)
  }
  return transfersOf(keys, peers, zones, log, journal, journalFiles)
}

function transfersOf(
  keys: readonly TsigKey[],
  peers: ReadonlyMap<Name, readonly ListenAddress[]>,
  zones: () => readonly Zone[],
  log: Log,
  journal: Journal,
  journalFiles: JournalFiles | undefined,
): Transfers {
  const notified = new Map<Name, { zone: Zone; stop: AbortController }>()
  const notifyPeers = async (zone: Zone, from: readonly ListenAddress[]): Promise<void> => {
    const last = notified.get(zone.apex)
    if (last?.zone === zone) return
    last?.stop.abort()
    const stop = new AbortController()
    notified.set(zone.apex, { zone, stop })
    // The journal must be complete before a notified secondary asks for it.
    if (last !== undefined) {
      await runInSlices(journal.record(last.zone, zone))
      const kept = journal.entryFor(zone)
      if (kept !== undefined) await journalFiles?.write(zone, kept)
    }
    for (const to of peers.get(zone.apex) ?? []) {
      const source = from.find(({ address }) => isIPv6(address) === isIPv6(to.address))
      if (source === undefined)
        log.warn(
          { secondary: to.address },
          'a secondary gets no NOTIFY: no --dns address has its address family',
        )
      else void notify({ to, from: source.address, soa: soaOf(zone), key: keys[0]! }, stop.signal, log)
    }
  }
  let work = Promise.resolve()
  return {
    wrap(respond, meter, limit) {
      const addresses = new Map(
        [...peers].map(([apex, addresses]) => [apex, addresses.map(({ address }) => address)]),
      )
      // Secondaries compare with their wall clock, so this clock must follow adjustments too.
      const options = { keys, peers: addresses, zones, journal, respond, now: Date.now, meter }
      return createTransferHandler({ ...options, ...(limit && { limit }) })
    },
    notify(from) {
      work = work
        .then(async () => {
          for (const zone of zones()) {
            if (peers.has(zone.apex) && zone.isUnavailable !== true) await notifyPeers(zone, from)
          }
        })
        .catch(error => log.error({ err: error }, 'secondaries are not notified'))
    },
    [Symbol.dispose]() {
      for (const { stop } of notified.values()) stop.abort()
    },
  }
}

/** Parses `example.com=192.0.2.1,[2001:db8::1]:5300`. The port is that of NOTIFY. */
function peersOf(word: string): [apex: Name, addresses: ListenAddress[]] {
  const [, zone, addresses] = /^([^=]+)=(.+)$/s.exec(word) ?? []
  if (zone === undefined || addresses === undefined) {
    throw new Fault(
      'input/invalid',
      `--transfer ${word}: must be a zone name, an equals sign and addresses`,
      {
        hint: 'Such as --transfer example.com=192.0.2.1,192.0.2.2',
      },
    )
  }
  return [
    parseName(zone.toLowerCase()),
    addresses.split(',').map(text => parseListenAddress('--transfer', text, 53)),
  ]
}

/** A key takes about 100 octets. */
const keyFileBytesMax = 1024 * 1024

/** Rejects a file that other users may read, as for private keys. */
async function secretText(file: string): Promise<string> {
  try {
    const { mode } = await stat(file)
    if (process.platform !== 'win32' && (mode & 0o077) !== 0) {
      throw new Fault('config/unreadable', `other users can read ${file}, which contains secrets`, {
        hint: `chmod 600 ${file}`,
      })
    }
    return await readTextFile(file, keyFileBytesMax)
  } catch (error) {
    if (isFault(error)) throw error
    throw unreadable(file, error)
  }
}
