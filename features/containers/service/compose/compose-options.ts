// Reads `x-inxt`, the part of a Compose file that says which machines may run it and what answers visitors.

import { isObject } from '../../../../base/is-object.ts'
import {
  callersMax,
  countMax,
  furtherIngressesMax,
  healthPattern,
  ingressNamePattern,
  isApplicationName,
  waitsForCopy,
} from '../application.ts'
import { isOn, listOf, tableOf, textOf } from './compose-values.ts'

/** A `volume` begins with the files of the folder. A `copy` loses what the service writes. */
export type FolderUse = 'volume' | 'copy'
export type Options = ReturnType<typeof readOptions>

const optionNames = [
  'count',
  'count-max',
  'price-max',
  'bandwidth',
  'countries',
  'service',
  'port',
  'entrances',
  'callers',
  'health',
  'folders',
  'private-images',
  'wait-for-copy',
  'overlap',
]

/** Also accepts numeric strings, which interpolation produces, but not an empty one. */
function numberOf(value: unknown): number | undefined {
  return value === undefined ? undefined : Number(textOf(value)?.trim() || Number.NaN)
}

export function readOptions(value: unknown, problems: string[]) {
  const options = tableOf(value)
  const check = (key: string, isValid: boolean, what: string): void => {
    if (options[key] !== undefined && !isValid) problems.push(`x-inxt.${key}: it must be ${what}`)
  }
  if (!isObject(value ?? {})) problems.push('x-inxt: it must have keys, such as { count: 2 }')
  for (const key of Object.keys(options))
    if (!optionNames.includes(key)) problems.push(`x-inxt.${key}: known are ${optionNames.join(', ')}`)
  const isCount = (number = 0, min = 1) => Number.isInteger(number) && number >= min && number <= countMax
  const count = numberOf(options['count']) ?? 1
  check('count', isCount(count), `from 1 to ${countMax}`)
  const mostCount = numberOf(options['count-max'])
  check('count-max', isCount(mostCount, count), `from ${count} to ${countMax}`)
  const health = `${options['health']}`
  check('health', healthPattern.test(health), 'a path, such as /health')
  const priceMaxInxt = numberOf(options['price-max'])
  check('price-max', priceMaxInxt! >= 0, 'a number')
  const bandwidth = numberOf(options['bandwidth'])
  check('bandwidth', bandwidth! > 0, 'a number of Mbit/s, such as 20')
  const countries = listOf(options['countries'])
  check('countries', countries?.every(one => /^[A-Z]{2}$/.test(one)) === true, 'a list such as [DE, AT]')
  const waitForCopy = waitsForCopy.find(word => word === options['wait-for-copy'])
  check('wait-for-copy', waitForCopy !== undefined, `one of ${waitsForCopy.join(', ')}`)
  // Checked strictly, because a typo that counted as `false` would publish the images.
  const hasPrivateImages =
    options['private-images'] === undefined ? undefined : isOn(options['private-images'])
  for (const key of ['private-images', 'overlap'])
    check(key, isOn(options[key]) || /^(false|no|off|n)$/i.test(`${options[key]}`), 'true or false')
  const entrances = Object.entries(tableOf(options['entrances'])).map(([name, target]) => {
    const [, service = '', port] = /^([^:]+)(?::(\d{1,5}))?$/.exec(textOf(target) ?? '') ?? []
    return { name, service, port: numberOf(port) }
  })
  check(
    'entrances',
    isObject(options['entrances']) &&
      entrances.every(({ name, service }) => ingressNamePattern.test(name) && service !== ''),
    'short names of a-z, 0-9 and "-", each with a service or service:port, such as { admin: "web:9000" }',
  )
  check('entrances', entrances.length <= furtherIngressesMax, `at most ${furtherIngressesMax}`)
  const callers = listOf(options['callers'])
  check(
    'callers',
    callers !== undefined && callers.length <= callersMax && callers.every(isApplicationName),
    `a list of at most ${callersMax} sites, such as [shop, intranet]`,
  )
  const folders = new Map(Object.entries(tableOf(options['folders'])))
  check(
    'folders',
    isObject(options['folders']) && [...folders.values()].every(use => use === 'volume' || use === 'copy'),
    'folders with "volume" or "copy", such as { ./data: volume }',
  )
  return {
    entrances,
    callers,
    folders: folders as ReadonlyMap<string, FolderUse>,
    waitForCopy,
    overlaps: options['overlap'] === undefined ? undefined : isOn(options['overlap']),
    countries: countries ?? [],
    bytesPerS: bandwidth && 125_000 * bandwidth,
    count,
    mostCount,
    priceMaxInxt,
    service: textOf(options['service']),
    port: numberOf(options['port']),
    health: options['health'] === undefined ? '' : health,
    hasPrivateImages,
  }
}
