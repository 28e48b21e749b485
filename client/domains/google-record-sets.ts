// Turns the record sets of Google Cloud DNS, as `gcloud dns record-sets` prints them, into a zone file.

import * as v from 'valibot'
import { parseAllDocuments } from 'yaml'
import { Fault } from '../../base/fault.ts'
import { type Infer, parse, wholeNumber } from '../../base/schema.ts'
import { absolute, oneLine, oneWord } from './route53-json.ts'

const rrdatas = v.optional(v.array(oneLine), [])
const items = v.object({
  items: v.array(
    v.object({
      weight: v.optional(v.pipe(v.number(), v.minValue(0)), 0),
      rrdatas,
      healthCheckedTargets: v.optional(v.unknown()),
    }),
  ),
})

const recordSet = v.object({
  name: oneWord,
  type: oneWord,
  ttl: wholeNumber,
  rrdatas,
  routingPolicy: v.optional(v.object({ wrr: v.optional(items), geo: v.optional(items) })),
})

/** Returns the record sets in the documents of a YAML file. Fault config/invalid. */
export function yamlSets(text: string, file: string): unknown[] {
  return parseAllDocuments(text, { logLevel: 'silent' }).flatMap(document => {
    try {
      if (document.errors.length > 0) throw document.errors[0]
      return document.toJS() ?? []
    } catch (cause) {
      const why = (cause as Error).message.split(/:?\n/)[0]
      throw new Fault('config/invalid', `${file} is not valid YAML: ${why}`, { cause })
    }
  })
}

/** Fault config/invalid. */
export function googleText(sets: readonly unknown[], file: string): string {
  return sets
    .flatMap((set, i) =>
      linesOf(parse(recordSet, set, 'config/invalid', `${file}, record set ${i + 1}`), file),
    )
    .join('\n')
}

function linesOf(
  { name, type, ttl, rrdatas, routingPolicy }: Infer<typeof recordSet>,
  file: string,
): string[] {
  const head = `${absolute(name)} ${ttl} ${type}`
  if (routingPolicy === undefined)
    return rrdatas.length === 0 ? [head] : rrdatas.map(data => `${head} ${data}`)
  const { wrr, geo } = routingPolicy
  const choices = (wrr ?? geo)?.items ?? []
  if (choices.length === 0 || choices.some(one => one.healthCheckedTargets || one.rrdatas.length === 0)) {
    throw new Fault('config/invalid', `${file}: ${name} ${type} has a routing policy with health checks`, {
      hint: 'Take it out of the file, and add its servers with `inxt domain dns add --check` after the import.',
    })
  }
  return choices.flatMap(({ weight, rrdatas }, i) => {
    const routing = wrr ? `"WEIGHTED" weight=${weight} identifier="${i}"` : '"GEOLOCATION"'
    return rrdatas.map(data => `${head} ${data} ; AWS routing=${routing}`)
  })
}
