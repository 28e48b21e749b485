// The price list of an edge: what sites pay for traffic, storage, calls and CPU time.
//
// Amounts of the meter (base/usage.ts) are small units; prices are for the quantities that people compare.

import { Fault } from '../../base/fault.ts'
import { parseAmount } from '../../base/text/token-amount.ts'

/** Quantity of one price, in units of the meter. A month has 730 hours. */
const quantities = {
  gb: { of: 10n ** 9n, unit: 'bytes' },
  'gb-month': { of: 730n * 10n ** 9n, unit: 'byte-hours' },
  'million-requests': { of: 10n ** 6n, unit: 'requests' },
  'cpu-hour': { of: 3_600_000n, unit: 'cpu-ms' },
} as const

export type PriceName = keyof typeof quantities

/** INXT wei for each quantity. What is absent is free. */
export type Prices = Readonly<Partial<Record<PriceName, bigint>>>

export const priceNames = Object.keys(quantities) as readonly PriceName[]

/** Reads `gb=0.01,cpu-hour=0.05`, in INXT. Fault `config/invalid`. */
export function parsePrices(text: string): Prices {
  const parts = text.split(',').filter(part => part !== '')
  return Object.fromEntries(
    parts.map(part => {
      const [name = '', amount = ''] = part.split('=')
      const wei = parseAmount(amount)
      if (Object.hasOwn(quantities, name) && wei !== undefined) return [name, wei]
      throw new Fault('config/invalid', `payments.prices: ${JSON.stringify(part)} is no price`, {
        hint: `Write prices such as gb=0.01, joined by commas, for ${priceNames.join(', ')}.`,
      })
    }),
  )
}

/** The price that a unit of the meter has; undefined for units without one, such as errors. */
export function priceOf(unit: string): PriceName | undefined {
  return priceNames.find(name => quantities[name].unit === unit)
}

/** Returns the cost of `amount` units, rounded down. */
export function costOf(name: PriceName, amount: bigint, price: bigint): bigint {
  return (amount * price) / quantities[name].of
}
