// The routes for the owner of a site: uploads, versions, statistics, logs and secrets.

import * as v from 'valibot'
import { defineRoutes, numberParameter, type ResponseOf } from '../../../base/api/route.ts'
import { about, type Infer, nonNegative, recordOf, wholeNumber } from '../../../base/schema.ts'
import { versionNote } from '../../../registry-contract/signed/noted-versions.ts'
import { missingMigrations } from '../../key-value/api/missing-migrations.ts'
import { pastProblem } from '../../monitoring/api.ts'
import { sketchBytesMax } from '../../usage/api/visitor-sketch.ts'
import { pageHost, pagePath } from './smoke-test.ts'

/** Maximum CIDs per request. */
export const askedCidsMax = 5000
/** Twice the batch size of `inxt publish`, which stops at the first block past 4 MiB. */
export const uploadBytesMax = 8 * 1024 * 1024
/** Maximum block size. */
const lastBlockBytes = 2 * 1024 * 1024

/** Earlier lists of kept versions per name. */
export const pastListsMax = 10

const triedPage = v.object({
  status: wholeNumber,
  cause: about(v.optional(v.string()), 'Why the functions or the origin gave no response.'),
})

export type TriedPage = Infer<typeof triedPage>

const degrees = (max: number) => v.pipe(v.number(), v.minValue(-max), v.maxValue(max))

const link = about(
  v.optional(
    v.object({ bytes: nonNegative, monthBytes: nonNegative, allowanceBytes: v.optional(nonNegative) }),
  ),
  'What the network interface sent in these days and this month, for members who see all sites.',
)

const forPublishers = { caller: 'publisher', action: 'publish', refusal: 'publish/refused' } as const
const forUploaders = { ...forPublishers, action: 'publish-previews' } as const

export const publisherApi = defineRoutes({
  missing: {
    method: 'POST',
    path: '/inxt/uploads/missing',
    summary: 'Returns the blocks that the edge lacks, and keeps the other ones for the granted version.',
    ...forUploaders,
    bytesMax: 512 * 1024,
    body: v.object({ cids: v.pipe(v.array(v.string()), v.maxLength(askedCidsMax)) }),
    response: v.object({ missing: v.array(v.string()) }),
  },
  blocks: {
    method: 'POST',
    path: '/inxt/uploads/blocks',
    summary: 'Stores blocks of the granted version.',
    ...forUploaders,
    bytesMax: uploadBytesMax + lastBlockBytes,
    body: 'application/vnd.ipld.car',
    query: v.object({
      complete: about(v.optional(v.picklist(['yes'])), 'Continues as `/inxt/uploads/complete` afterwards.'),
    }),
    response: v.object({
      stored: about(wholeNumber, 'The number of blocks.'),
      complete: v.optional(v.literal(true)),
    }),
  },
  complete: {
    method: 'POST',
    path: '/inxt/uploads/complete',
    summary:
      'Responds when the edge stores all of the granted version, and asks other edges to store it too.',
    ...forUploaders,
    bytesMax: 1024,
    response: v.object({ complete: v.literal(true) }),
  },
  hold: {
    method: 'POST',
    path: '/inxt/uploads/hold',
    summary: 'Starts to fetch the granted version. The edge that received the upload passes the grant on.',
    ...forUploaders,
    bytesMax: 1024,
    response: v.object({ taken: v.literal(true) }),
  },
  preview: {
    method: 'POST',
    path: '/inxt/uploads/preview',
    summary: 'Serves the granted version under its CID for a while, before a name points to it.',
    ...forPublishers,
    bytesMax: 1024,
    response: v.object({ expiresAt: wholeNumber }),
  },
  setCodeKey: {
    method: 'POST',
    path: '/inxt/uploads/key',
    summary: 'Delivers the key of the private files of a version, sealed for this edge.',
    ...forUploaders,
    bytesMax: 1024,
    body: 'application/octet-stream',
    response: v.object({}),
  },
  hasCodeKey: {
    method: 'GET',
    path: '/inxt/uploads/key/<id>',
    summary: 'Reports whether the edges of the granted name store the key with this id.',
    ...forUploaders,
    response: v.object({ isStored: v.boolean() }),
  },
  tryPage: {
    method: 'POST',
    path: '/inxt/uploads/trial/<root>/page',
    summary:
      'Requests a page of this version or of the live one. Only the start page and the paths in `_smoke-test` ' +
      'pass access rules; any other page behind one has status 403. ' +
      'The grant must be for a smoke test, and must name its holder.',
    ...forPublishers,
    bytesMax: 1024,
    body: v.object({ version: v.picklist(['live', 'new']), host: pageHost, path: pagePath }),
    response: triedPage,
  },
  migrateVersion: {
    method: 'POST',
    path: '/inxt/uploads/migrations/<root>',
    summary:
      'Applies the migrations of a version to the live databases. ' +
      'The grant must be for a smoke test, and must name its holder.',
    ...forPublishers,
    bytesMax: 1024,
    response: v.object({
      missingMigrations: v.array(missingMigrations),
      appliedMigrations: about(v.array(v.string()), 'A line for each database that was migrated.'),
      restorePoints: about(
        v.optional(v.array(v.object({ database: v.string(), id: v.string() }))),
        'The points before these migrations.',
      ),
    }),
  },
  checkStores: {
    method: 'POST',
    path: '/inxt/uploads/stores/<root>',
    summary:
      'Compares the stores of a version with the live ones, and changes nothing. ' +
      'The grant must be for a smoke test, and must name its holder.',
    ...forPublishers,
    bytesMax: 1024,
    response: v.object({
      renamedStores: about(
        v.array(v.string()),
        'A text for each kind of store of which the version drops one that is live, and adds another.',
      ),
    }),
  },
  keepVersions: {
    method: 'POST',
    path: '/inxt/versions/<name>',
    summary:
      'Serves a preview or the kept versions of a site at their own hosts. A publisher must have signed the note.',
    caller: 'anybody',
    refusal: 'publish/refused',
    rate: { perS: 10, burst: 50 },
    bytesMax: 32 * 1024,
    query: v.object({
      listedAt: about(
        v.optional(numberParameter(0, 8.64e15)),
        'Refuses the note if the edge has a later list of kept versions than this.',
      ),
    }),
    body: versionNote,
    response: v.object({ expiresAt: about(v.optional(wholeNumber), 'Only previews expire.') }),
  },
  keptVersions: {
    method: 'GET',
    path: '/inxt/versions/<name>',
    summary: 'Returns the notes of the previews and kept versions that this edge serves, the newest first.',
    caller: 'anybody',
    isForTeam: true,
    rate: { perS: 50, burst: 200 },
    query: v.object({
      past: about(v.optional(v.picklist(['true', 'false'])), 'Also returns earlier lists of kept versions.'),
    }),
    response: v.object({
      notes: v.pipe(v.array(versionNote), v.maxLength(100)),
      past: v.optional(v.pipe(v.array(versionNote), v.maxLength(pastListsMax))),
      listedAt: v.optional(
        about(wholeNumber, 'The next list of kept versions needs a later time than this.'),
      ),
      codeRoot: about(v.optional(v.string()), 'The earlier code of that list, if it counts.'),
    }),
  },
  usage: {
    method: 'GET',
    path: '/inxt/usage/<name>',
    summary: 'Returns what a site used of this edge, oldest day first. Days without usage are left out.',
    caller: 'publisher',
    action: 'statistics',
    query: v.object({
      days: v.optional(v.pipe(numberParameter(1, 400), v.integer()), '30'),
      details: about(
        v.optional(v.picklist(['yes'])),
        'Adds the requests of the last 31 days by hour, status, cache result and path, in units such as `status 404`.',
      ),
    }),
    response: v.object({
      usage: v.array(
        v.object({
          day: about(v.pipe(v.string(), v.isoDate()), 'A day in UTC, such as 2026-12-23.'),
          service: v.string(),
          unit: v.string(),
          amount: nonNegative,
        }),
      ),
      hidesPaths: about(
        v.optional(v.boolean()),
        'Set if the details have no paths, because the signer may not read the request log.',
      ),
      visitors: about(
        v.optional(
          v.array(
            v.object({
              day: v.string(),
              sketch: v.pipe(v.string(), v.maxLength(2 * sketchBytesMax), v.base64()),
            }),
          ),
        ),
        'The HyperLogLog sketch of the visitors of each day, in base64.',
      ),
      roundTripsMs: about(
        v.optional(recordOf(v.string(), nonNegative)),
        'The median round trip to each measured country of `usage`, over all sites.',
      ),
      link,
      place: about(
        v.optional(v.object({ latitude: degrees(90), longitude: degrees(180) })),
        'The place of the edge, if it is known.',
      ),
    }),
  },
  traffic: {
    method: 'POST',
    path: '/inxt/traffic',
    summary:
      'Returns the bytes that this edge sent for each site. The caller needs the statistics of all of them.',
    caller: 'member',
    rate: { perS: 1, burst: 30 },
    bytesMax: 1024 * 1024,
    body: v.object({
      names: v.pipe(v.array(v.string()), v.minLength(1)),
      days: v.pipe(wholeNumber, v.minValue(1), v.maxValue(400)),
    }),
    response: v.object({
      sites: about(
        recordOf(v.string(), v.array(v.tuple([v.string(), nonNegative]))),
        'Sums by unit: bytes, and the top paths if the signer may read the request log.',
      ),
      link,
    }),
  },
  logs: {
    method: 'GET',
    path: '/inxt/logs/<name>',
    summary:
      'Returns what the functions or the application of a site printed at this edge, oldest line first.',
    caller: 'publisher',
    action: 'logs',
    query: v.object({
      after: about(
        v.optional(numberParameter(0, Number.MAX_SAFE_INTEGER), '0'),
        'The id of the last line that the caller has.',
      ),
    }),
    response: v.object({
      lines: v.array(
        v.object({
          id: wholeNumber,
          at: nonNegative,
          level: v.string(),
          text: v.string(),
          request: about(
            v.optional(v.string()),
            'The method and the path of the request that printed the line.',
          ),
          requestId: about(v.optional(v.string()), 'The id of that request in the request log.'),
        }),
      ),
    }),
  },
  secretNames: {
    method: 'GET',
    path: '/inxt/secrets/<name>',
    summary: 'Lists the names of the secrets of a site. No route returns their values.',
    caller: 'publisher',
    action: 'secretNames',
    response: v.object({
      secrets: v.array(
        v.object({
          key: v.string(),
          at: nonNegative,
          by: about(v.optional(v.string()), 'The account that set the secret.'),
        }),
      ),
    }),
  },
  keyUses: {
    method: 'GET',
    path: '/inxt/keys/uses',
    summary: "Returns when this edge last accepted each key for the sites and domains of the caller's teams.",
    caller: 'member',
    // The check of a signature takes about 2 ms.
    rate: { perS: 2, burst: 40 },
    response: v.object({
      uses: v.array(v.object({ key: about(v.string(), 'The address of the key.'), at: wholeNumber })),
    }),
  },
  activity: {
    method: 'GET',
    path: '/inxt/activity',
    summary:
      'Lists previews, SQL, deletions and commands in the sites whose logs the caller may read, newest first.',
    caller: 'member',
    rate: { perS: 2, burst: 40 },
    query: v.object({
      subject: about(v.optional(v.string()), 'A site, or the name or address of a member, device or key.'),
      limit: numberParameter(1, 1000),
    }),
    response: v.object({
      entries: v.array(v.object({ at: wholeNumber, by: about(v.string(), 'An address.'), what: v.string() })),
      problems: about(
        v.optional(v.array(pastProblem)),
        'The problems of the last 90 days that concern the caller.',
      ),
    }),
  },
  setSecret: {
    method: 'POST',
    path: '/inxt/secrets/<name>',
    summary: 'Delivers a signed secret that is sealed for this edge.',
    caller: 'signer',
    action: 'secrets',
    refusal: 'secret/refused',
    // The check of a signature takes about 2 ms.
    rate: { perS: 10, burst: 50 },
    bytesMax: 64 * 1024,
    body: 'application/octet-stream',
    response: v.object({}),
  },
})

export type UsageResponse = ResponseOf<typeof publisherApi.usage>
export type FunctionLogResponse = ResponseOf<typeof publisherApi.logs>
