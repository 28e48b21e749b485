// Turns the output of `aws route53 list-resource-record-sets` into the zone file that cli53 would write.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { type Infer, parse, wholeNumber } from '../../base/schema.ts'

export const oneLine = v.pipe(v.string(), v.regex(/^[^\r\n]*$/, 'must be one line'))
export const oneWord = v.pipe(v.string(), v.regex(/^[^\s;$][^\s;]*$/, 'must be one word'))

const recordSet = v.object({
  Name: oneWord,
  Type: oneWord,
  TTL: v.optional(wholeNumber, 300),
  ResourceRecords: v.optional(v.array(v.object({ Value: oneLine })), []),
  AliasTarget: v.optional(
    v.object({ DNSName: oneWord, EvaluateTargetHealth: v.optional(v.boolean(), false) }),
  ),
  Weight: v.optional(wholeNumber),
  Failover: v.optional(oneWord),
  HealthCheckId: v.optional(oneWord),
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
export function route53Text(json: unknown, file: string): string {
  const { ResourceRecordSets, IsTruncated, NextToken } = parse(listing, json, 'config/invalid', file)
  if (IsTruncated || NextToken) {
    throw new Fault('config/invalid', `${file} has only the first page of the zone`, {
      hint: 'Export it again without --max-items and --no-paginate.',
    })
  }
  return ResourceRecordSets.flatMap(linesOf).join('\n')
}

function linesOf(set: Infer<typeof recordSet>, index: number): string[] {
  const { Type, TTL, ResourceRecords, AliasTarget } = set
  const head = `${absolute(octal(set.Name))} ${TTL}`
  const routing = routingOf(set, index)
  if (AliasTarget) {
    const { DNSName, EvaluateTargetHealth } = AliasTarget
    return [`${head} AWS ALIAS ${Type} ${absolute(octal(DNSName))} $self ${EvaluateTargetHealth}${routing}`]
  }
  if (ResourceRecords.length === 0) return [`${head} ${Type}`]
  // Route 53 takes every host name as absolute.
  const endsInHost = ['CNAME', 'MX', 'NS', 'PTR', 'SRV'].includes(Type.toUpperCase())
  return ResourceRecords.map(({ Value }) => {
    const data = octal(Value.trim())
    return `${head} ${Type} ${endsInHost ? absolute(data) : data}${routing}`
  })
}

export const absolute = (name: string): string => (name.endsWith('.') ? name : `${name}.`)

/** Route 53 writes escapes in octal digits, and zone files in decimal ones. */
function octal(text: string): string {
  return text.replace(/\\(\\|[0-3][0-7]{2})/g, (all, digits: string) =>
    digits === '\\' ? all : `\\${String(Number.parseInt(digits, 8)).padStart(3, '0')}`,
  )
}

function routingOf(set: Infer<typeof recordSet>, index: number): string {
  const policies = [
    set.Weight !== undefined && `"WEIGHTED" weight=${set.Weight} identifier="${index}"`,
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
