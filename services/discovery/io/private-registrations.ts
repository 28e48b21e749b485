// Registrations with an access list stay out of the P-Grid, which everybody can read. An edge keeps them in a file
// instead, and asks another edge for those that it has missed.

import * as v from 'valibot'
import { withoutFault } from '../../../base/fault.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { sample } from '../../../base/random.ts'
import { parseJson } from '../../../base/schema.ts'
import { PeerRequests } from '../../../overlay/io/peer-requests.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import type { Host } from '../../host.ts'
import { parseRecordText, recordText } from '../record-text.ts'

export interface PrivateRegistrations {
  /** Returns those of the file at the first call, and each time those of another edge. */
  read(): Promise<SignedRecord[]>
  /** Call it when the registrations may have changed. */
  save(): void
  /** Resolves when they are on the disk. Faults: store/full, state/unwritten. */
  saved(): Promise<void>
}

const list = v.object({ version: v.literal(1), records: v.array(v.string()) })
const bytesMax = 64 * 1024 * 1024

export async function openPrivateRegistrations(
  host: Host,
  known: () => readonly SignedRecord[],
): Promise<PrivateRegistrations> {
  const { peers, log } = host
  /** These stay in the file until they have been read, also if the edge stops before. */
  let restored: readonly string[] = []
  const text = (): string =>
    JSON.stringify({ version: 1, records: [...restored, ...known().map(recordText)] })
  const parse = (json: unknown) => (v.is(list, json) ? json.records : undefined)
  const file = await host.openStateFile('private-services.json', { parse, text })
  restored = file.restored
  const requests = new PeerRequests(peers.channel, {
    name: 'private-services',
    bytesMax,
    timeoutMs: 10_000,
    answer: () => Buffer.from(text()),
    onBug: err => log.error({ err }, 'listing private services failed because of a bug'),
  })
  const ask = async (peer: string): Promise<readonly string[]> => {
    const reply = Buffer.from(await requests.ask(peer, new Uint8Array())).toString()
    return parseJson(list, reply, 'bytes/malformed', 'the private services of an edge').records
  }
  return {
    async read() {
      const [other] = sample(
        realRandom,
        peers.members().filter(({ peer }) => peer !== peers.self),
        1,
      )
      const texts = [...restored, ...((other && (await ask(other.peer).catch(withoutFault))) ?? [])]
      restored = []
      return texts.flatMap(one => {
        try {
          return parseRecordText(one)
        } catch (error) {
          return withoutFault(error) ?? []
        }
      })
    },
    save: file.write,
    saved: file.saved,
  }
}
