// The metrics of the local resolver for Prometheus. Their names are stable: dashboards and alert rules depend on them.
//
// Prometheus cannot sign in, so the metrics contain no queried names and no clients. Lists and forwarders appear
// without the parts of their URLs that may hold a key.

import { basename } from 'node:path'
import { Counter, Gauge, Registry } from '@prometheus-io/client'
import { isUrl } from '../../base/io/download-lists.ts'
import { isIpAddress } from '../../base/ip-address.ts'
import { bytesResponse, type IngressResponse } from '../../edge/semantics/message.ts'
import type { ListState } from '../api/lists.ts'
import type { LocalResolver } from '../io/local-resolver.ts'
import { forwardRules, parseForwarder } from '../recursive/parse-forwarders.ts'

type Sample = readonly [labels: Record<string, string | number>, value: number | undefined]
/** A name that ends in `_total` is that of a counter. An undefined value leaves the sample out. */
type Row = readonly [name: string, help: string, value: number | readonly Sample[]]

export async function metricsResponse(resolver: LocalResolver): Promise<IngressResponse> {
  const registry = new Registry()
  for (const [name, help, value] of rowsOf(resolver)) {
    const samples: readonly Sample[] = typeof value === 'number' ? [[{}, value]] : value
    if (samples.length === 0) continue
    const options = { name, help, labelNames: Object.keys(samples[0]![0]), registers: [registry] }
    const metric = name.endsWith('_total') ? new Counter(options) : new Gauge(options)
    for (const [labels, number] of samples) if (number !== undefined) metric.inc(labels, number)
  }
  return bytesResponse(200, [['Content-Type', registry.contentType]], Buffer.from(await registry.metrics()))
}

function rowsOf(resolver: LocalResolver): Row[] {
  const { statistics, cache, lists, problem, pausedUntil, configuration, startedAt } = resolver.status()
  const { results, unlogged } = resolver.history.statistics
  const { user, system } = process.cpuUsage()
  const ofLists = (value: (list: ListState) => number | undefined): Sample[] =>
    lists.map((list, i) => [
      { list: i + 1, kind: list.kind, source: listSource(list.file) },
      list.isDisabled ? undefined : value(list),
    ])
  return [
    [
      'inxt_resolver_queries_total',
      'Answered queries, by result: blocked, failed, cached or resolved',
      Object.entries(results).map(([result, count]) => [{ result }, count]),
    ],
    [
      'inxt_resolver_rejected_queries_total',
      'Queries of clients that are refused or limited',
      Object.entries(resolver.rejected.counts).map(([reason, count]) => [{ reason }, count]),
    ],
    ['inxt_resolver_stale_answers_total', 'Answers given after their expiry', statistics.stale],
    ['inxt_resolver_unlogged_queries_total', 'Queries that the query log has missed', unlogged],
    ['inxt_resolver_cache_entries', 'Answers in the cache', cache.entries],
    ['inxt_resolver_cache_bytes', 'Size of the cache', cache.bytes],
    ...forwarderRows(resolver),
    ['inxt_resolver_list_rules', 'Rules or records in a list', ofLists(list => list.names)],
    ['inxt_resolver_list_bytes', 'Size of the file of a list', ofLists(list => list.bytes)],
    ['inxt_resolver_list_age_seconds', 'Time since a list was last changed or confirmed', ofLists(ageS)],
    [
      'inxt_resolver_list_failing',
      '1 while a list cannot be updated',
      ofLists(list => Number(!!list.problem)),
    ],
    [
      'inxt_resolver_paused',
      '1 while blocking is paused for the household',
      Number(typeof pausedUntil === 'number'),
    ],
    ['inxt_resolver_failing', '1 while names cannot be looked up', Number(problem !== null)],
    [
      'inxt_resolver_configuration_failing',
      '1 while the configuration file is not applied',
      Number(typeof configuration.problem === 'string'),
    ],
    ['process_resident_memory_bytes', 'Resident memory', process.memoryUsage.rss()],
    ['process_cpu_seconds_total', 'User and system CPU time', (user + system) / 1e6],
    ['process_start_time_seconds', 'Start of the resolver, in Unix time', startedAt / 1000],
  ]
}

/** Leaves out the servers of zones, because they show which names were queried. */
function forwarderRows({ settings, recursor }: LocalResolver): Row[] {
  const texts = new Set([
    ...forwardRules(settings.forward).flatMap(rule => rule.forwarders),
    ...settings.fallback,
  ])
  const forwarders = [...texts].map((text, i) => ({
    labels: { forwarder: i + 1, server: forwarderServer(text) },
    ...recursor.link.times.totalsOf(text),
  }))
  const samples = (value: (forwarder: (typeof forwarders)[number]) => number | undefined): Sample[] =>
    forwarders.map(forwarder => [forwarder.labels, value(forwarder)])
  return [
    [
      'inxt_resolver_forwarder_answers_total',
      'Queries that a forwarder answered',
      samples(one => one.answers),
    ],
    [
      'inxt_resolver_forwarder_failures_total',
      'Queries that it did not answer',
      samples(one => one.failures),
    ],
    [
      'inxt_resolver_forwarder_response_seconds',
      'Smoothed response time of a forwarder',
      samples(({ ms }) => (ms === undefined ? undefined : ms / 1000)),
    ],
  ]
}

function ageS({ updatedAt, checkedAt = updatedAt }: ListState): number | undefined {
  return checkedAt === undefined ? undefined : Math.round((Date.now() - checkedAt) / 1000)
}

function listSource(file: string): string {
  return isUrl(file) ? publicPart(URL.parse(file)?.hostname ?? '') : basename(file)
}

function forwarderServer(text: string): string {
  const target = parseForwarder(text)
  return target.kind === 'file' ? 'file' : publicPart(target.address)
}

/** Some providers put the key of an account into the first label of a host. */
function publicPart(host: string): string {
  return isIpAddress(host.replace(/^\[|\]$/g, '')) ? host : host.split('.').slice(-2).join('.')
}
