// Turns the output of `aws route53 list-resource-record-sets` into the zone file that cli53 would write.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { type Infer, parseJson, wholeNumber } from '../../base/schema.ts'

const line = v.pipe(v.string(), v.regex(/^[^\r\n]*$/, 'must be one line'))
const word = v.pipe(v.string(), v.regex(/^\S+$/, 'must be one word'))

const recordSet = v.object({
  Name: word,
  Type: word,
  TTL: v.optional(wholeNumber, 300),
  ResourceRecords: v.optional(v.array(v.object({ Value: line })), []),
  AliasTarget: v.optional(v.object({ DNSName: word })),
  Weight: v.optional(wholeNumber),
  Failover: v.optional(word),
  HealthCheckId: v.optional(word),
  Region: v.optional(v.unknown()),
  GeoLocation: v.optional(v.unknown()),
  GeoProximityLocation: v.optional(v.unknown()),
  CidrRoutingConfig: v.optional(v.unknown()),
  TrafficPolicyInstanceId: v.optional(v.unknown()),
})

const listing = v.object({
  ResourceRecordSets: v.array(recordSet),
  IsTruncated: v.optional(v.boolean()),
  NextToken: v.optional(v.unknown()),
})

/** Fault config/invalid. */
export function route53Text(json: string, file: string): string {
  const whole = json.trimStart().startsWith('[') ? `{"ResourceRecordSets":${json}}` : json
  const { ResourceRecordSets, IsTruncated, NextToken } = parseJson(listing, whole, 'config/invalid', file)
  if (IsTruncated || NextToken) {
    throw new Fault('config/invalid', `${file} has only the first page of the zone`, {
      hint: 'Export it again without --max-items and --no-paginate.',
    })
  }
  return ResourceRecordSets.flatMap(linesOf).join('\n')
}

function linesOf(set: Infer<typeof recordSet>): string[] {
  const { Type, TTL, ResourceRecords, AliasTarget } = set
  const head = `${absolute(octal(set.Name))} ${TTL}`
  if (AliasTarget)
    return [`${head} AWS ALIAS ${Type} ${absolute(octal(AliasTarget.DNSName))}${routingOf(set)}`]
  if (ResourceRecords.length === 0) return [`${head} ${Type}`]
  // Route 53 takes every host name as absolute.
  const endsInHost = ['CNAME', 'MX', 'NS', 'PTR', 'SRV'].includes(Type.toUpperCase())
  return ResourceRecords.map(({ Value }) => {
    const data = octal(Value.trim())
    return `${head} ${Type} ${endsInHost ? absolute(data) : data}${routingOf(set)}`
  })
}

const absolute = (name: string): string => (name.endsWith('.') ? name : `${name}.`)

/** Route 53 writes escapes in octal digits, and zone files in decimal ones. */
function octal(text: string): string {
  return text.replace(/\\(\\|[0-3][0-7]{2})/g, (all, digits: string) =>
    digits === '\\' ? all : `\\${String(Number.parseInt(digits, 8)).padStart(3, '0')}`,
  )
}

function routingOf(set: Infer<typeof recordSet>): string {
  const policies = [
    set.Weight !== undefined && `"WEIGHTED" weight=${set.Weight}`,
    set.Failover !== undefined && `"FAILOVER" failover="${set.Failover}"`,
    set.Region !== undefined && '"LATENCY"',
    (set.GeoLocation ?? set.GeoProximityLocation) !== undefined && '"GEOLOCATION"',
    set.CidrRoutingConfig !== undefined && '"CIDR"',
    set.TrafficPolicyInstanceId !== undefined && '"POLICY"',
    set.HealthCheckId !== undefined && '"MULTIVALUE"',
  ]
  const policy = policies.find(Boolean)
  return policy
    ? ` ; AWS routing=${policy}${set.HealthCheckId ? ` healthCheckId="${set.HealthCheckId}"` : ''}`
    : ''
}
