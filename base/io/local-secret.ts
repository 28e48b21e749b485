// The secret with which a command proves that it runs on the machine of a server, as the server's user or as root.
//
// A source address proves nothing: behind a reverse proxy, every request comes from this machine. The server makes a
// new secret at each start and writes it to a file that only its user can read, like Tor's cookie file.

import { hash, randomBytes, timingSafeEqual } from 'node:crypto'
import { withoutFault } from '../fault.ts'
import { fileLimits, readOptionalText, writeWhole } from './file.ts'

export const secretField = 'inxt-secret'
/** File name in the data folder of an edge. */
export const edgeSecretFile = 'local-secret'

const secretPattern = /^inxt_local_[0-9a-f]{64}$/
const digestOf = (text: string): Buffer => hash('sha256', text, 'buffer')

export class LocalSecret {
  readonly #text = `inxt_local_${randomBytes(32).toString('hex')}`

  /** Faults: store/full, state/unwritten. */
  write(file: string): Promise<void> {
    return writeWhole(file, `${this.#text}\n`, { file: 0o600 })
  }

  /** `field` is the value of the request header, which may list several secrets. */
  isIn(field: string | undefined): boolean {
    if (field === undefined) return false
    const expected = digestOf(this.#text)
    return field.split(',', 8).some(text => timingSafeEqual(digestOf(text.trim()), expected))
  }
}

export interface SecretOffer {
  /** Must be an address of this machine. */
  readonly address: string
  readonly httpPort: number
  /** Files that may hold the secret. Each request reads them again, because the server may have restarted. */
  readonly files: readonly string[]
  /** Replaces the plain reading of a file. */
  readonly read?: (file: string, bytesMax: number) => Promise<string | undefined>
  /** The only routes that get the secret; by default, all do. */
  readonly paths?: readonly string[]
}

type Server = Pick<SecretOffer, 'address' | 'httpPort'>

const offers = new Map<string, SecretOffer>()
const keyOf = ({ address, httpPort }: Server): string => `${address} ${httpPort}`

/** Lets the calls of this process to one server carry its secret. */
export function offerSecret(offer: SecretOffer): void {
  offers.set(keyOf(offer), offer)
}

export async function secretHeaders(server: Server, path: string): Promise<Record<string, string>> {
  const offer = offers.get(keyOf(server))
  if (offer === undefined || offer.paths?.includes(path) === false) return {}
  const { files, read = readOptionalText } = offer
  const texts = await Promise.all(files.map(file => read(file, fileLimits.secret).catch(withoutFault)))
  // The server's user could replace the file with a link to one that only root may read.
  const secrets = texts.map(text => text?.trim() ?? '').filter(text => secretPattern.test(text))
  return secrets.length === 0 ? {} : { [secretField]: secrets.join() }
}
