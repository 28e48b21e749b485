// Amounts of ETH and INXT as decimal text. Both have 18 decimals, which a number cannot hold.

const one = 10n ** 18n

/** `1500000000000000000n` → `1.5`, rounded to six decimals: costs up, balances down. */
export function amountText(wei: bigint, rounding: 'up' | 'down' = 'up'): string {
  const grain = one / 1_000_000n
  const grains = (wei + (rounding === 'up' ? grain - 1n : 0n)) / grain
  const fraction = String(grains % 1_000_000n)
    .padStart(6, '0')
    .replace(/0+$/, '')
  const whole = String(grains / 1_000_000n).replace(/\B(?=(\d{3})+$)/g, ',')
  return fraction === '' ? whole : `${whole}.${fraction}`
}

/** Unlike `amountText`, does not round: the price of one INXT may be far below six decimals. */
export function priceText(wei: bigint): string {
  return `${wei / one}.${String(wei % one).padStart(18, '0')}`.replace(/\.?0*$/, '')
}

/** `1.5` → `1500000000000000000n`; undefined for anything but a positive decimal number with up to 18 decimals. */
export function parseAmount(text: string): bigint | undefined {
  const [, whole, fraction = ''] = /^(\d{1,30})(?:\.(\d{1,18}))?$/.exec(text) ?? []
  if (whole === undefined) return undefined
  const wei = BigInt(whole) * one + BigInt(fraction.padEnd(18, '0'))
  return wei > 0n ? wei : undefined
}
