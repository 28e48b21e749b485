// The IPv4 networks of the country database that is installed with INXT.

import { countryIn, readCountryFile } from '../../services/io/country-file.ts'

export interface CountryNetwork {
  /** First address, as a number. */
  readonly first: number
  readonly prefixBits: number
  readonly country: string
}

const multicastStart = 224 * 2 ** 24

export const dotted = (address: number): string =>
  [24, 16, 8, 0].map(bits => (address >>> bits) & 255).join('.')

/** Returns the networks in the order of their addresses. */
export async function readCountryNetworks(path: string): Promise<CountryNetwork[]> {
  const file = await readCountryFile(path)
  const networks: CountryNetwork[] = []
  for (let first = 0; first < multicastStart;) {
    const address = dotted(first)
    const [, prefixBits] = file.reader.getWithPrefixLength(address)
    const country = countryIn(file, address)
    if (country !== undefined) networks.push({ first, prefixBits, country })
    first += 2 ** (32 - prefixBits)
  }
  return networks
}
