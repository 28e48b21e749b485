// Reads `x-inxt`, the part of a Compose file that says which machines may run it and what answers visitors.

import { countMax, healthPattern, type WaitForCopy, waitsForCopy } from '../application.ts'
import { isOn, listOf, tableOf, textOf } from './compose-values.ts'

export interface Options {
  readonly count: number
  readonly mostCount: number | undefined
  readonly priceMaxInxt: number | undefined
  readonly countries: readonly string[]
  readonly bytesPerS: number | undefined
  readonly service: string | undefined
  readonly port: number | undefined
  readonly health: string
  readonly hasPrivateImages: boolean
  readonly waitForCopy: WaitForCopy | undefined
}

const optionNames = [
  'count',
  'count-max',
  'price-max',
  'bandwidth',
  'countries',
  'service',
  'port',
  'health',
  'private-images',
  'wait-for-copy',
]

export function readOptions(value: unknown, problems: string[]): Options {
  const options = tableOf(value)
  for (const key of Object.keys(options))
    if (!optionNames.includes(key)) problems.push(`x-inxt.${key}: known are ${optionNames.join(', ')}`)
  const { count = 1, health = '', port } = options
  const priceMax = options['price-max']
  if (!Number.isInteger(count) || Number(count) < 1 || Number(count) > countMax)
    problems.push(`x-inxt.count: it must be from 1 to ${countMax}`)
  const most = options['count-max']
  if (
    most !== undefined &&
    !(Number.isInteger(most) && Number(most) >= Number(count) && Number(most) <= countMax)
  )
    problems.push(`x-inxt.count-max: it must be from ${count} to ${countMax}`)
  if (!healthPattern.test(`${health}`)) problems.push('x-inxt.health: it must be a path, such as /health')
  if (priceMax !== undefined && !(Number(priceMax) >= 0))
    problems.push('x-inxt.price-max: it must be a number')
  const { bandwidth } = options
  if (bandwidth !== undefined && !(Number(bandwidth) > 0))
    problems.push('x-inxt.bandwidth: it must be a number of Mbit/s, such as 20')
  const countries = options['countries'] === undefined ? [] : listOf(options['countries'])
  if (countries === undefined || !countries.every(one => /^[A-Z]{2}$/.test(one)))
    problems.push('x-inxt.countries: it must be a list such as [DE, AT]')
  const waitForCopy = waitsForCopy.find(word => word === options['wait-for-copy'])
  if (waitForCopy !== options['wait-for-copy'])
    problems.push(`x-inxt.wait-for-copy: it must be one of ${waitsForCopy.join(', ')}`)
  return {
    waitForCopy,
    countries: countries ?? [],
    bytesPerS: bandwidth === undefined ? undefined : 125_000 * Number(bandwidth),
    count: Number(count),
    mostCount: most === undefined ? undefined : Number(most),
    priceMaxInxt: priceMax === undefined ? undefined : Number(priceMax),
    service: textOf(options['service']),
    port: port === undefined ? undefined : Number(port),
    health: `${health}`,
    hasPrivateImages: isOn(options['private-images']),
  }
}
