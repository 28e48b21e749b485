// Settings of content: storage, replication, and the transfer of blocks between edges.

import { gib, mib, path, type SettingDefinition } from './setting-definition.ts'

export const contentSettings = {
  'store.bytesMax': {
    default: 10 * gib,
    unit: 'bytes',
    min: 4 * mib,
    max: 1024 * 1024 * gib,
    description: 'Maximum size of the block store on disk.',
    advice:
      'Set it to the free space of the disk. The default holds 40,000 blocks, whose index takes a few MB of memory.',
  },
  'store.memoryBytesMax': {
    default: 96 * mib,
    unit: 'bytes',
    min: mib,
    max: 64 * gib,
    description: 'Memory for blocks that are read often.',
    advice: 'Raise it on a machine with free memory and a slow disk.',
  },
  'store.scrubBytesPerS': {
    default: mib,
    unit: 'bytes',
    min: 0,
    max: 64 * gib,
    description:
      'Bytes per second at which stored blocks are checked against their hashes; 0 turns the check off.',
    advice: 'The default checks 10 GiB in three hours. A block counts as at least 32 KiB.',
  },
  'content.replicas': {
    default: 3,
    unit: 'count',
    min: 1,
    max: 20,
    description: 'Number of edges assigned to store each site.',
    advice:
      'With three, a site survives the loss of two edges. Use the same value on all edges of a network.',
  },
  'content.auditRequests': {
    default: 40,
    unit: 'count',
    min: 1,
    max: 300,
    description:
      'Number of blocks after which an audit of another edge ends. Audits are ten seconds or more apart.',
    advice: 'Raise content.auditBytesPerS first, which usually ends an audit sooner.',
  },
  'content.auditBytesPerS': {
    default: 512,
    unit: 'bytes',
    min: 64,
    max: 16 * 1024 ** 2,
    description: 'Average traffic per second of the audits with which this edge verifies the data of others.',
    advice: 'With more, an edge that sends wrong data is found sooner. Other operators pay for the traffic.',
  },
  'content.siteBytesMax': {
    default: 2 * gib,
    unit: 'bytes',
    min: mib,
    max: 1024 * gib,
    description: 'Maximum size of a site that this edge stores.',
    advice: 'Keep it below a fifth of store.bytesMax, so that one site never fills the edge.',
  },
  'content.denyLists': {
    ...path,
    description:
      'Files or URLs with the names, domains and CIDs that this edge refuses, separated by commas.',
    advice:
      'The IPFS denylist format is accepted. Files are read when they change, and URLs every ten minutes.',
  },
  'content.hedgeMs': {
    default: 400,
    unit: 'ms',
    min: 10,
    max: 60_000,
    description:
      'Delay before a slow block is also requested from a second provider. ' +
      'It applies until the first provider has been measured.',
    advice: 'A block of 256 KiB takes 210 ms at 10 Mbit/s; the default is about twice that.',
  },
  'content.requestsPerProviderMax': {
    default: 8,
    unit: 'count',
    min: 1,
    max: 256,
    description: 'Maximum number of blocks that are requested from one provider at a time.',
    advice: 'The default (2 MiB) fills a link of 160 Mbit/s at a round trip of 100 ms.',
  },
  'content.fetchTimeoutMs': {
    default: 10_000,
    unit: 'ms',
    min: 100,
    max: 600_000,
    description: 'How long a provider may send no data before the edge switches to the next one.',
    advice: 'Raise it if edges are connected by slow links.',
  },
  'content.uploadTtlMs': {
    default: 600_000,
    unit: 'ms',
    min: 1000,
    max: 86_400_000,
    description: 'How long an upload is kept while no name on the chain refers to it.',
    advice: 'Raise it if transactions take longer than the default of ten minutes.',
  },
  'content.unreferencedTtlMs': {
    default: 300_000,
    unit: 'ms',
    min: 0,
    max: 86_400_000,
    description: 'How long content is kept after the last name has stopped referring to it.',
    advice: 'The default lets visitors finish loading the previous version.',
  },
  'content.previewTtlMs': {
    default: 604_800_000,
    unit: 'ms',
    min: 0,
    max: 2_592_000_000,
    description: 'How long a preview is served unless it is promoted; 0 turns previews off.',
    advice: 'Use the same value on all edges of a network.',
  },
} as const satisfies Record<string, SettingDefinition>
