// The price list of an edge: what sites pay for traffic, storage, calls and CPU time.
//
// Amounts of the meter (services/usage/api/usage.ts) are small units; prices are for the quantities that people
// compare.

import { Fault } from '../../base/fault.ts'
import { parseAmount } from '../../base/text/token-amount.ts'

/** Quantity of one price, in units of the meter. A month has 730 hours. */
const quantities = {
  gb: { of: 10n ** 9n, unit: 'bytes', words: 'a GB sent' },
  'gb-month': { of: 730n * 10n ** 9n, unit: 'byte-hours', words: 'a GB stored for a month' },
  'million-requests': { of: 10n ** 6n, unit: 'requests', words: 'a million requests' },
  'cpu-hour': { of: 3_600_000n, unit: 'cpu-ms', words: 'an hour of CPU time' },
} as const

export type PriceName = keyof typeof quantities

/** INXT wei for each quantity. A quantity without a price is free. */
export type Prices = Readonly<Partial<Record<PriceName, bigint>>>

export const priceNames = Object.keys(quantities) as readonly PriceName[]

/** Reads `gb=0.01,cpu-hour=0.05`, in INXT. `source` names the text in the Fault `config/invalid`. */
export function parsePrices(text: string, source = 'payments.prices'): Prices {
  const parts = text.split(',').filter(part => part !== '')
  return Object.fromEntries(
    parts.map(part => {
      const [name = '', amount = ''] = part.split('=')
      const wei = parseAmount(amount)
      if (Object.hasOwn(quantities, name) && wei !== undefined) return [name, wei]
      throw new Fault('config/invalid', `${source}: ${JSON.stringify(part)} is not a price`, {
        hint: `Write prices such as gb=0.01, separated by commas, for ${priceNames.join(', ')}.`,
      })
    }),
  )
}

const exact = (wei: bigint): string =>
  `${wei}`
    .padStart(19, '0')
    .replace(/(?=\d{18}$)/, '.')
    .replace(/\.?0*$/, '')

/** Writes prices as `parsePrices` reads them. */
export function pricesText(prices: Prices): string {
  return priceNames.flatMap(name => (prices[name] ? `${name}=${exact(prices[name])}` : [])).join()
}

/** Returns `0.01 INXT for a GB sent, 0.05 INXT for an hour of CPU time`. */
export function pricesInWords(prices: Prices): string {
  const named = priceNames.filter(name => prices[name])
  return named.map(name => `${exact(prices[name]!)} INXT for ${quantities[name].words}`).join(', ')
}

/** JSON has no large numbers, so prices travel as INXT wei in decimal digits. */
export function pricesToJson(prices: Prices): Record<string, string> {
  return Object.fromEntries(Object.entries(prices).map(([name, wei]) => [name, `${wei}`]))
}

export function pricesFromJson(json: Readonly<Record<string, string>>): Prices {
  return Object.fromEntries(priceNames.flatMap(name => (json[name] ? [[name, BigInt(json[name])]] : [])))
}

interface Metered {
  readonly service: string
  readonly unit: string
}

/** Returns undefined for units without a price, such as errors. Applications pay for what they reserve. */
export function priceOf({ service, unit }: Metered): PriceName | undefined {
  const prefix = service === 'hosting' && unit !== 'requests' ? 'reserved-' : ''
  return priceNames.find(name => prefix + quantities[name].unit === unit)
}

/** A lease is paid over time: a stored site, or the CPU cores and memory that an application reserves. */
export function isLease({ service, unit }: Metered): boolean {
  return service === 'storage' || unit.startsWith('reserved-')
}

/** Returns the cost of `amount` units, rounded down. */
export function costOf(name: PriceName, amount: bigint, price: bigint): bigint {
  return (amount * price) / quantities[name].of
}
