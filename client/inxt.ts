// The entry of the package. Nothing here prints or prompts; progress, passphrases and consent are callbacks
// (docs/publishing/library.md).

import type { EdgeReport } from './edges/status.ts'
import { explainOldNode } from './io/old-node.ts'
import { lazy, renewed } from './lazy-function.ts'
import type { Network } from './network/network-profile.ts'

// ## Networks and signers

/** Opens an added network by its name, or a profile, or a devnet's data folder. Faults: config/unreadable, chain/*. */
export async function openNetwork(nameOrPath: string): Promise<Network> {
  const [list, registry, keys] = await Promise.all([
    import('./io/network-list.ts'),
    import('./edges/registry-from-edges.ts'),
    import('../registry-contract/built-in/io/offer-keys.ts'),
  ]).catch(explainOldNode)
  return list
    .openNetwork(nameOrPath)
    .then(async network => {
      await keys.offerWalletFile(network.addresses, network.walletFile)
      return registry.withRegisteredEdges(network)
    })
    .catch(explainOldNode)
}
export const openKey = lazy(() => import('./keys/open-key.ts'), 'openKey')
export const joinNetwork = lazy(() => import('./team/join.ts'), 'joinNetwork')
// biome-ignore lint/performance/noBarrelFile: the package's entry; its users catch Faults by their class.
export { Fault, type FaultCode } from '../base/fault.ts'
export type { Network, NetworkEdge } from './network/network-profile.ts'
export type { SignedRequest } from './operations/signed-request.ts'
export type { JoinedNetwork, JoinRequest } from './team/join.ts'

// ## Sites and edges

const devices = () => import('./team/devices.ts')
const team = () => import('./team/team-requests.ts')
const publishing = () => import('./publish/publish-site.ts')
export const publish = lazy(publishing, 'publish')
export const publishPreview = lazy(publishing, 'publishPreview')
export const planPublish = lazy(publishing, 'planPublish')
export const publishFromIpfs = lazy(publishing, 'publishFromIpfs')
export const listSites = lazy(team, 'listSites')
export const readSitesHealth = lazy(() => import('./health/site-health.ts'), 'readSitesHealth')

/** Returns the status of every edge of the network. */
export async function status(network: Network): Promise<EdgeReport[]> {
  return (await import('./edges/status.ts')).edgeReports(await renewed(network))
}
export type { EdgeStatus } from '../base/api/edge.ts'
export type { EdgeReport } from './edges/status.ts'
export type { SitesHealth } from './health/site-health.ts'
export type { SiteHealth } from './health/site-state.ts'
export type { OwnSite } from './names/own-sites.ts'
export type { OnProgress, ProgressEvent } from './operations/progress.ts'
export type { PublicationPlan } from './publish/dry-run.ts'
export type { ImportOptions } from './publish/import-site.ts'
export type { PublishedPreview } from './publish/prepared-site.ts'
export type { Publication } from './publish/publish.ts'
export type { PublishOptions } from './publish/publish-site.ts'
export type { UndoOptions } from './publish/undo.ts'
export type { SitesRequest } from './team/team-requests.ts'

// ## Checks and notifications

export const diagnose = lazy(() => import('./checks/diagnose.ts'), 'diagnose')
export const readHealth = lazy(() => import('./health/read-health.ts'), 'readHealth')
export const explainAnswer = lazy(() => import('./selection/explain-answer.ts'), 'explainAnswer')
const notifications = () => import('./notifications/notifications.ts')
export const readNotifications = lazy(notifications, 'readNotifications')
export const changeNotifications = lazy(notifications, 'changeNotifications')
export type { HealthChange, TargetHealth } from '../services/health/api/health.ts'
export type { CheckResult } from './checks/check-result.ts'
export type { Diagnosis, DiagnosisRequest } from './checks/diagnose.ts'
export type { Judgement, Verdict } from './checks/verdict.ts'
export type { HealthRequest } from './health/read-health.ts'
export type { NotificationRequest, NotificationState } from './notifications/notifications.ts'
export type { ExplainRequest, Explanation } from './selection/explain-answer.ts'

// ## Versions and names

const versions = () => import('./publish/site-versions.ts')
const names = () => import('./names/change-name.ts')
const previewLinks = () => import('./publish/preview-link-requests.ts')
export const listVersions = lazy(versions, 'listVersions')
export const diffVersions = lazy(versions, 'diffVersions')
export const promote = lazy(versions, 'promote')
export const rollback = lazy(versions, 'rollback')
export const listPreviewLinks = lazy(previewLinks, 'listPreviewLinks')
export const revokePreviewLinks = lazy(previewLinks, 'revokePreviewLinks')
export const proveName = lazy(() => import('./names/prove-name.ts'), 'proveName')
export const registerName = lazy(() => import('./names/register-name.ts'), 'registerName')
export const setName = lazy(() => import('./names/set-name.ts'), 'setName')
export const unpublish = lazy(names, 'unpublish')
export const renewName = lazy(names, 'renewName')
export const handOver = lazy(() => import('./names/hand-over.ts'), 'handOver')
export const transferName = lazy(names, 'transferName')
export type { ChangedName, RenewRequest, TransferRequest, UnpublishedSite } from './names/change-name.ts'
export type { HandOver } from './names/hand-over.ts'
export type { ProvenName } from './names/prove-name.ts'
export type { RegisterRequest } from './names/register-name.ts'
export type { SetNameRequest } from './names/set-name.ts'
export type { AsksFirst } from './operations/question.ts'
export type { SiteRequest } from './operations/site-request.ts'
export type { FileChange } from './publish/compare-versions.ts'
export type { SwitchedVersion } from './publish/promote-or-rollback.ts'
export type { SiteHistory, VersionRequest } from './publish/site-versions.ts'
export type { DescribedVersion, SitePreview } from './publish/version-history.ts'

// ## Traffic, logs and origins

const logs = () => import('./request-log/site-logs.ts')
const origins = () => import('./proxy/site-origin.ts')
const purging = () => import('./proxy/purge-site.ts')
export const readStatistics = lazy(() => import('./usage/site-statistics.ts'), 'readStatistics')
export const readLogs = lazy(logs, 'readLogs')
export const followLogs = lazy(logs, 'followLogs')
export const followRequests = lazy(logs, 'followRequests')
export const readRequests = lazy(() => import('./request-log/read-requests.ts'), 'readRequests')
export const exportRequests = lazy(() => import('./request-log/export-requests.ts'), 'exportRequests')
export const proxySite = lazy(origins, 'proxySite')
export const readOrigin = lazy(origins, 'readOrigin')
export const changeOrigin = lazy(origins, 'changeOrigin')
export const purgeSite = lazy(purging, 'purgeSite')
export const makePurgeKey = lazy(purging, 'makePurgeKey')
export const revokePurgeKeys = lazy(purging, 'revokePurgeKeys')
export type { OriginSettings } from './proxy/origin-settings.ts'
export type { Purged, PurgeKey, PurgeRequest } from './proxy/purge-site.ts'
export type { OriginRequest, ProxyRequest } from './proxy/site-origin.ts'
export type { ExportedRequests, ExportRequest } from './request-log/export-requests.ts'
export type { FunctionLogLine } from './request-log/function-log.ts'
export type { EdgeLogState, PastRequests, RequestQuery, TopEntry } from './request-log/read-requests.ts'
export type { FollowRequest, RequestLogLine } from './request-log/site-logs.ts'
export type { CountryEdge, CountryTraffic } from './usage/country-traffic.ts'
export type { DayStatistics, Referrer, SiteStatistics, TrafficRequest } from './usage/site-statistics.ts'

// ## Rules

const rules = () => import('./rules/site-rules.ts')
export const listRules = lazy(rules, 'listRules')
export const addRule = lazy(rules, 'addRule')
export const removeRule = lazy(rules, 'removeRule')
const bans = () => import('./rules/bans.ts')
export const listBans = lazy(bans, 'listBans')
export const liftBans = lazy(bans, 'liftBans')
export type { RuleConditions, SiteRule } from '../edge/rules/site-rule.ts'
export type { LiftBansRequest, ListedBan, SiteBans } from './rules/bans.ts'
export type { AddRuleRequest, ChangedRule, ListedRule, RuleRequest, SiteRules } from './rules/site-rules.ts'

// ## Trusted edges

export const trustedEdges = lazy(() => import('./trust/site-trust.ts'), 'trustedEdges')
export type { TrustedEdges, TrustedEdgesRequest } from './trust/site-trust.ts'

// ## Members and keys

export const listMembers = lazy(team, 'listMembers')
export const inviteMember = lazy(team, 'inviteMember')
export const revokeInvitation = lazy(team, 'revokeInvitation')
export const createDeviceLink = lazy(devices, 'createDeviceLink')
export const listDevices = lazy(devices, 'listDevices')
export const revokeDevice = lazy(devices, 'revokeDevice')
export const setRole = lazy(team, 'setRole')
export const assignSite = lazy(() => import('./team/assign-site.ts'), 'assignSite')
export const listChanges = lazy(team, 'listChanges')
const removal = () => import('./team/removal-requests.ts')
export const previewRemoval = lazy(removal, 'previewRemoval')
export const removeMember = lazy(removal, 'removeMember')
export const replaceKeys = lazy(() => import('./theft/replace-keys.ts'), 'replaceKeys')
const keys = () => import('./keys/key-requests.ts')
export const listKeys = lazy(keys, 'listKeys')
export const createKey = lazy(keys, 'createKey')
export const revokeKey = lazy(keys, 'revokeKey')
const deployKeys = () => import('./keys/deploy-keys.ts')
export const listDeployKeys = lazy(deployKeys, 'listDeployKeys')
export const createDeployKey = lazy(deployKeys, 'createDeployKey')
export const revokeDeployKey = lazy(deployKeys, 'revokeDeployKey')
export type { AppliedChange } from './access/await-access-change.ts'
export type { DeployKey, DeployKeyRequest, NewDeployKey, RevokedDeployKey } from './keys/deploy-keys.ts'
export type { KeyRequest, KeysRequest } from './keys/key-requests.ts'
export type { KeyFilter, KeyList } from './keys/list-keys.ts'
export type { NewKey } from './keys/new-key.ts'
export type { RevokedKey } from './keys/revoke-key.ts'
export type { AssignedSite, AssignRequest } from './team/assign-site.ts'
export type {
  CreatedDeviceLink,
  DeviceLinkRequest,
  ListedDevice,
  RevokeDeviceRequest,
  RevokedDevice,
} from './team/devices.ts'
export type { History } from './team/history.ts'
export type { MadeInvitation } from './team/invitations.ts'
export type { KnownSecrets } from './team/known-secrets.ts'
export type {
  Removal,
  RemovalRequest,
  RemovedMember,
  TeamRemoval,
} from './team/removal-requests.ts'
export type { EndingKeys } from './team/removal-sentences.ts'
export type {
  ChangedRole,
  ChangesRequest,
  InviteRequest,
  RoleRequest,
  TeamList,
} from './team/team-requests.ts'
export type { Exposure } from './theft/exposure.ts'
export type { KeyOutcome } from './theft/key-outcome.ts'
export type { ReplacedKeys, ReplaceKeysRequest } from './theft/replace-keys.ts'

// ## Values, databases and buckets

const redis = () => import('./keys/redis-passwords.ts')
export const createRedisAccess = lazy(redis, 'createRedisAccess')
export const revokeRedisAccess = lazy(redis, 'revokeRedisAccess')
export type { RedisAccess, RedisRequest } from './keys/redis-passwords.ts'

// ## Secrets

const secrets = () => import('./secrets/site-secrets.ts')
export const listSecrets = lazy(secrets, 'listSecrets')
export const setSecrets = lazy(secrets, 'setSecrets')
export const deleteSecret = lazy(secrets, 'deleteSecret')
export type { ListedSecret, SecretRequest, SetSecretsRequest } from './secrets/site-secrets.ts'

// ## Domains and their records

const releases = () => import('./domains/release-domains.ts')
const changes = () => import('./domains/change-records.ts')
const records = () => import('./domains/read-records.ts')
export const addDomains = lazy(() => import('./domains/add-domains.ts'), 'addDomains')
export const listDomains = lazy(() => import('./domains/domain-overview.ts'), 'listDomains')
export const claimDomain = lazy(() => import('./domains/claim-domain.ts'), 'claimDomain')
export const importDomain = lazy(() => import('./domains/import-domain.ts'), 'importDomain')
export const readDomain = lazy(() => import('./domains/read-domain.ts'), 'readDomain')
export const checkDomain = lazy(() => import('./domains/check-domain.ts'), 'checkDomain')
export const checkDomains = lazy(() => import('./domains/check-domains.ts'), 'checkDomains')
export const releaseDomain = lazy(releases, 'releaseDomain')
export const releaseAllDomains = lazy(releases, 'releaseAllDomains')
const queries = () => import('./domains/domain-queries.ts')
export const readDomainQueries = lazy(queries, 'readDomainQueries')
export const listDomainQueries = lazy(queries, 'listDomainQueries')
export const listRecords = lazy(records, 'listRecords')
export const exportRecords = lazy(records, 'exportRecords')
const allRecords = () => import('./domains/all-records.ts')
export const listAllRecords = lazy(allRecords, 'listAllRecords')
export const exportAllRecords = lazy(allRecords, 'exportAllRecords')
export const listRecordChanges = lazy(records, 'listRecordChanges')
export const addRecord = lazy(changes, 'addRecord')
export const setRecord = lazy(changes, 'setRecord')
export const removeRecord = lazy(changes, 'removeRecord')
export const undoRecordChange = lazy(changes, 'undoRecordChange')
export type { AddDomainsRequest, AddedDomain, AddedDomains } from './domains/add-domains.ts'
export type { AllExports, AllRecords, UnreadDomain } from './domains/all-records.ts'
export type { ChangeRequest, RecordRequest, UndoRequest } from './domains/change-records.ts'
export type { RecordChange } from './domains/change-zone.ts'
export type { DomainCheck } from './domains/check-domain.ts'
export type { CheckedDomain } from './domains/check-domains.ts'
export type { ClaimRequest, DomainClaim } from './domains/claim-domain.ts'
export type { Signer } from './domains/describe-signer.ts'
export type { DomainList, ListedDomain } from './domains/domain-overview.ts'
export type {
  DomainQueries,
  DomainQueriesRequest,
  QueriesOfDomains,
  QueriesRequest,
} from './domains/domain-queries.ts'
export type { DomainRequest } from './domains/domain-session.ts'
export type { DomainImport, ImportRequest } from './domains/import-domain.ts'
export type { DomainError } from './domains/own-domains.ts'
export type { DomainReport } from './domains/read-domain.ts'
export type { DnsRecord, RecordHistory, RecordList, ZoneExport } from './domains/read-records.ts'
export type { DomainRelease, ReleaseAllRequest, ReleaseRequest } from './domains/release-domains.ts'

// ## DNSSEC, keys and transfers of domains

const signing = () => import('./domains/sign-domain.ts')
export const signDomain = lazy(signing, 'signDomain')
export const finishMoves = lazy(() => import('./domains/finish-moves.ts'), 'finishMoves')
export const unsignDomain = lazy(signing, 'unsignDomain')
const signingAll = () => import('./domains/sign-all-domains.ts')
export const signAllDomains = lazy(signingAll, 'signAllDomains')
export const unsignAllDomains = lazy(signingAll, 'unsignAllDomains')
const dnsKeys = () => import('./domains/dns-key-requests.ts')
export const listDnsKeys = lazy(dnsKeys, 'listDnsKeys')
export const createDnsKey = lazy(dnsKeys, 'createDnsKey')
export const adoptDnsKey = lazy(dnsKeys, 'adoptDnsKey')
export const revokeDnsKey = lazy(dnsKeys, 'revokeDnsKey')
const transfers = () => import('./domains/zone-transfers.ts')
export const listTransfers = lazy(transfers, 'listTransfers')
export const addSecondary = lazy(transfers, 'addSecondary')
export const removeSecondary = lazy(transfers, 'removeSecondary')
export const setPrimary = lazy(transfers, 'setPrimary')
export const removePrimary = lazy(transfers, 'removePrimary')
export type {
  DescribedDnsKey,
  DnsKeyRequest,
  NewDnsKey,
  NewDnsKeyRequest,
} from './domains/dns-key-requests.ts'
export type { FinishedMove, FinishMovesRequest } from './domains/finish-moves.ts'
export type { SigningChoices, SigningRecords } from './domains/prepare-signing.ts'
export type { DomainOutcome, SignAllRequest } from './domains/sign-all-domains.ts'
export type { SignDomainRequest, SignedDomain } from './domains/sign-domain.ts'
export type { NameServerRequest, PrimaryRequest, TransferServer } from './domains/zone-transfers.ts'

// ## Zone files

const zoneFiles = () => import('./zone-files/publish-zone-file.ts')
export const publishZoneFile = lazy(zoneFiles, 'publishZoneFile')
export const keepZoneFile = lazy(zoneFiles, 'keepZoneFile')
export const signZoneFile = lazy(() => import('./zone-files/sign-zone-file.ts'), 'signZoneFile')
export const checkZoneFile = lazy(() => import('./zone-files/check-zone-file.ts'), 'checkZoneFile')
const keysOfZones = () => import('./zone-files/locate-keys.ts')
export const prepareZoneKeys = lazy(keysOfZones, 'prepareZoneKeys')
export const rollZoneKey = lazy(keysOfZones, 'rollZoneKey')
export type { CheckedZone } from './zone-files/check-zone-file.ts'
export type { ZoneKeyRequest } from './zone-files/key-folder.ts'
export type { RollChoices, RollRequest, ZoneKeyList, ZoneKeysRequest } from './zone-files/key-requests.ts'
export type { PublishedZone, ZoneFileRequest } from './zone-files/publish-zone-file.ts'
export type { SignedZone, SignZoneRequest } from './zone-files/sign-zone-file.ts'

// ## Teams on open networks

const openTeams = () => import('./team/open-team-requests.ts')
export const createTeam = lazy(openTeams, 'createTeam')
export const makeJoinCode = lazy(openTeams, 'makeJoinCode')
export const listOpenTeamMembers = lazy(openTeams, 'listOpenTeamMembers')
export const addToTeam = lazy(openTeams, 'addToTeam')
export const setOpenTeamRole = lazy(openTeams, 'setOpenTeamRole')
export const removeFromTeam = lazy(openTeams, 'removeFromTeam')
export const moveToTeam = lazy(() => import('./team/move-to-team.ts'), 'moveToTeam')
export type { MovedSite, MoveRequest } from './team/move-to-team.ts'
export type { ChangedTeam, GrantRequest, OpenTeamMember, TeamRequest } from './team/open-team-requests.ts'

// ## Wallets

export const createWalletFile = lazy(() => import('./wallet/create-wallet-file.ts'), 'createWalletFile')
export const readBalance = lazy(() => import('./wallet/read-balance.ts'), 'readBalance')
export const sendFunds = lazy(() => import('./wallet/send-funds.ts'), 'sendFunds')
export const fundWallet = lazy(() => import('./wallet/ask-faucet.ts'), 'fundWallet')
export const claimPurchase = lazy(() => import('./wallet/claim-purchase.ts'), 'claimPurchase')
export type { ClaimedPurchase } from './wallet/claim-purchase.ts'
export type { WalletFileRequest } from './wallet/create-wallet-file.ts'
export type { AddressRequest, Balance } from './wallet/read-balance.ts'
export type { FundsRequest } from './wallet/send-funds.ts'

// ## Receipts

export const readReceipts = lazy(() => import('./publish/receipts.ts'), 'readReceipts')
export const verifyReceipts = lazy(() => import('./publish/receipts.ts'), 'verifyReceipts')
export type { CheckedReceipt } from './publish/receipts.ts'

// ## Contracts of an open network

export const deployContracts = lazy(() => import('./contracts/deploy-contracts.ts'), 'deployContracts')

export * from '../features/library.ts'
export type { ContractsPlan, Deployment, DeploymentRequest } from './contracts/deploy-contracts.ts'
export type { DeploymentTarget } from './contracts/deployment-target.ts'
