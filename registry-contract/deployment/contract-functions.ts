// The functions that wallets call, and the errors of all contracts, written as Solidity prints them.
//
// They are text, so that an installed `inxt` needs no compiler; a test compares every line with the compiled contracts.
// Only functions that are called are listed, but all errors, because any call may return any of them. The functions of
// the first deployment are those of `first…`, as far as they differ. Events are in names/event-signatures.ts.

const permit = 'function permit(uint256 value, uint256 deadline, uint8 v, bytes32 r, bytes32 s)'
const multicall = 'function multicall(bytes[] data) returns (bytes[] results)'
const setHashes = [
  'function setContenthash(bytes32 node, bytes hash)',
  'function setZonehash(bytes32 node, bytes hash)',
] as const

export const registryCalls = [
  ...setHashes,
  'function setContentDelegate(bytes32 node, address delegate)',
  'function setZoneDelegate(bytes32 node, address delegate)',
  'function safeTransferFrom(address from, address to, uint256 tokenId)',
  'function record(bytes32 node) view returns (address owner_, address contentDelegate, address zoneDelegate, ' +
    'uint64 expiresAt_, uint64 sequence, bytes contenthash_, bytes zonehash_)',
] as const

export const firstRegistryCalls = [
  ...setHashes,
  'function record(bytes32 node) view returns (address owner_, address delegate_, uint64 expiresAt_, ' +
    'uint64 sequence_, bytes contenthash_, bytes zonehash_)',
] as const

const purchases = [
  'function commit(bytes32 commitment)',
  'function register(string label, address owner, uint256 terms, bytes32 secret, bytes contenthash) ' +
    'returns (bytes32 node)',
  'function commitments(bytes32 commitment) view returns (uint256 madeAt)',
  'function commitmentAgeMin() view returns (uint256)',
  'function commitmentAgeMax() view returns (uint256)',
  'function available(string label) view returns (bool)',
  'function price(string label, uint256 terms) view returns (uint256 rent, uint256 premium)',
  permit,
  multicall,
] as const

export const registrarCalls = [
  ...purchases,
  'function renew(string label, uint256 terms, address owner)',
  'function storeLabel(string label)',
  'function token() view returns (address)',
  'function treasury() view returns (address)',
] as const

export const firstRegistrarCalls = [...purchases, 'function renew(string label, uint256 terms)'] as const

/** Identical in both deployments. */
export const claimCalls = [
  'function claim(string name, bytes32 site) returns (bytes32 domain)',
  'function release(bytes32 domain)',
  'function siteOf(bytes32 domain, address owner) view returns (bytes32)',
] as const

const endpoint =
  '(bytes4 ipv4, bytes16 ipv6, uint16 dnsPort, uint16 httpPort, uint16 httpsPort, uint16 overlayPort)'
const proof = '(uint64 signedAt, bytes signature) proof'
const leaving = [
  'function addStake(bytes32 peerKey, uint96 amount)',
  'function unbond(bytes32 peerKey)',
  'function withdraw(bytes32 peerKey)',
  'function stakeMin() view returns (uint96)',
  permit,
  multicall,
] as const

export const edgeCalls = [
  ...leaving,
  `function register(bytes32 peerKey, address operatorKey, address payout, ${endpoint} endpoint, uint96 stake, ` +
    `${proof})`,
  `function setEndpoint(bytes32 peerKey, address owner, ${endpoint} endpoint)`,
  'function setKeys(bytes32 peerKey, address operatorKey, address payout)',
  'function offer(bytes32 peerKey, address to)',
  `function accept(bytes32 peerKey, address from, ${proof})`,
  'function offers(bytes32 peerKey, address owner) view returns (address)',
  'function rebond(bytes32 peerKey)',
  'function rewards(address reporter) view returns (uint256 amount)',
  'function collect() returns (uint256 amount)',
  'function edge(bytes32 peerKey, address owner) view returns ((address operatorKey, uint96 stake, address payout, ' +
    `uint48 entry, uint40 withdrawableAt, ${endpoint} endpoint))`,
] as const

export const firstEdgeCalls = [
  ...leaving,
  `function update(bytes32 peerKey, address operatorKey, ${endpoint} endpoint)`,
  'function edge(bytes32 peerKey) view returns ((address owner, uint96 stake, address operatorKey, bytes4 ipv4, ' +
    'uint16 dnsPort, uint16 httpPort, uint16 httpsPort, uint16 overlayPort, bytes16 ipv6, uint40 withdrawableAt))',
] as const

const statement =
  '(bytes32 peerKey, uint48 entry, bytes32 digest, uint64 length, bytes32 root, uint64 servedAt)'
const evidencePart =
  '(uint64 index, bytes data, bytes32 state, bytes32[] proof, bytes32 stateBefore, bytes32 hashBefore, ' +
  'bytes32[] proofBefore)'

export const slashCalls = [
  `function report(${statement} statement, address owner, bytes signature, ${evidencePart} part)`,
] as const

export const accountCalls = [
  'function deposit(address payer, uint96 amount)',
  'function setDailyMax(uint96 dailyMax)',
  'function announceWithdrawal(uint96 amount)',
  'function withdraw() returns (uint96 amount)',
  'function account(address payer) view returns ((uint96 balance, uint96 allowance, uint40 accruedAt, ' +
    'uint24 sequence, uint96 dailyMax, uint96 leaving, uint40 withdrawableAt, bytes24 approvers, ' +
    'uint40 approversFrom, bytes24 formerApprovers, uint40 formerFrom))',
  permit,
  multicall,
] as const

const limits = '(uint96 cap, uint32 group, uint128 members)[] limits'

export const edgePaymentCalls = [
  `function setTerms(uint40 since, uint128[4] pricesMax, ${limits})`,
  'function acceptName(uint40 since, bytes32 node)',
  `function termsOf(address payer) view returns ((uint40 from, uint128[4] pricesMax, ${limits}))`,
  multicall,
] as const

export const teamCalls = [
  'function create(bytes name) returns (address team)',
  'function change((address team, uint8 kind, uint8 role, uint40 madeAt, uint40 blockNumber, address by, ' +
    'uint32 scopes, uint64 untilAt, address account, bytes name, bytes sites, bytes domains) wanted, ' +
    'bytes consent)',
  'function isTeam(address account) view returns (bool)',
] as const

export const teamAccountCalls = [
  'function execute(address to, uint256 value, bytes data)',
  multicall,
] as const

export const powerCalls = [
  'function grant(bytes32 power, address holder)',
  'function revoke(bytes32 power, address holder)',
  'function lock(bytes32 power)',
  'function holds(bytes32 power, address holder) view returns (bool)',
  'function notice() view returns (uint64)',
] as const

export const treasuryCalls = ['function pay(address token, address to, uint256 amount)'] as const

export const tokenCalls = [
  'function mint(address to, uint256 amount)',
  'function transfer(address to, uint256 value) returns (bool)',
  'function balanceOf(address account) view returns (uint256)',
  'function allowance(address owner, address spender) view returns (uint256)',
  'function nonces(address owner) view returns (uint256)',
  'function name() view returns (string)',
  'function decimals() view returns (uint8)',
  'function DOMAIN_SEPARATOR() view returns (bytes32)',
] as const

const saleTier = '(uint128 endsAtWei, uint64 bonusPercent, uint64 bonusLargePercent)'

export const saleCalls = [
  'function claim()',
  'function refund()',
  'function successful() view returns (bool)',
  'function purchases(address buyer) view returns (uint128 paidWei, uint128 tokens)',
  'function terms() view returns ((uint256 rate, uint64 opensAt, uint64 closesAt, uint128 minimumWei, ' +
    'uint128 capWei, uint128 largeWei, uint64 refundTerm, uint64 frozenUntil, uint64 teamPermille, ' +
    `uint64 companyPermille, uint128 bounty, ${saleTier} first, ${saleTier} second))`,
] as const

export const shopCalls = [
  'function buy(uint256 amount) payable',
  'function setPrice(uint128 price_)',
  'function withdraw(bool withStock)',
  'function price() view returns (uint128)',
] as const

export const errorTexts = [
  'error AddressEmptyCode(address target)',
  'error AddressZero()',
  'error AlreadyDone()',
  'error ApproversInvalid(uint8 needed)',
  'error ApproversMismatch(address payer, bytes24 approvers)',
  'error ApproversRecent(uint256 changeableAt)',
  'error BillAboveCap(address payer, uint96 amount, uint256 cap)',
  'error BillSpanInvalid(address payer, uint40 start, uint40 end, uint40 paidUntil)',
  'error BurnedShareInvalid(uint256 burnedBips)',
  'error CommitmentTooOld(bytes32 commitment, uint256 expiredAt)',
  'error CommitmentTooYoung(bytes32 commitment, uint256 usableAt)',
  'error CommitmentUnknown(bytes32 commitment)',
  'error CompanyRefusesEther(address company)',
  'error DomainLengthInvalid(uint256 length)',
  'error DomainUnclaimed(bytes32 domain, address owner)',
  'error ECDSAInvalidSignature()',
  'error ECDSAInvalidSignatureLength(uint256 length)',
  'error ECDSAInvalidSignatureS(bytes32 s)',
  'error ERC20ExceededCap(uint256 increasedSupply, uint256 cap)',
  'error ERC20InsufficientAllowance(address spender, uint256 allowance, uint256 needed)',
  'error ERC20InsufficientBalance(address sender, uint256 balance, uint256 needed)',
  'error ERC20InvalidApprover(address approver)',
  'error ERC20InvalidCap(uint256 cap)',
  'error ERC20InvalidReceiver(address receiver)',
  'error ERC20InvalidSender(address sender)',
  'error ERC20InvalidSpender(address spender)',
  'error ERC2612ExpiredSignature(uint256 deadline)',
  'error ERC2612InvalidSigner(address signer, address owner)',
  'error ERC721IncorrectOwner(address sender, uint256 tokenId, address owner)',
  'error ERC721InsufficientApproval(address operator, uint256 tokenId)',
  'error ERC721InvalidApprover(address approver)',
  'error ERC721InvalidOperator(address operator)',
  'error ERC721InvalidOwner(address owner)',
  'error ERC721InvalidReceiver(address receiver)',
  'error ERC721InvalidSender(address sender)',
  'error ERC721NonexistentToken(uint256 tokenId)',
  'error EdgeBonded(bytes32 peerKey, uint64 withdrawableAt)',
  'error EdgeEndpointInvalid((bytes4 ipv4, bytes16 ipv6, uint16 dnsPort, uint16 httpPort, ' +
    'uint16 httpsPort, uint16 overlayPort) endpoint)',
  'error EdgeKeyInvalid(bytes32 peerKey, address operatorKey)',
  'error EdgeLeft(bytes32 peerKey, uint64 withdrawableAt)',
  'error EdgeNotOffered(bytes32 peerKey, address owner, address caller)',
  'error EdgeStakeInvalid(uint96 stake, uint96 stakeMin)',
  'error EdgeTaken(bytes32 peerKey, address owner)',
  'error EdgeUnknown(bytes32 peerKey, address owner)',
  'error EdgeWriterMismatch(bytes32 peerKey, address owner, address caller)',
  'error EvidenceUsed(bytes32 evidence)',
  'error FailedCall()',
  'error Frozen(uint64 frozenUntil)',
  'error HashLengthInvalid(uint256 length, uint256 lengthMax)',
  'error InsufficientBalance(uint256 balance, uint256 needed)',
  'error InvalidAccountNonce(address account, uint256 currentNonce)',
  'error InvalidShortString()',
  'error LabelCharacterInvalid(uint256 position, bytes1 character)',
  'error LabelLengthInvalid(uint256 length)',
  'error LabelReserved(string label)',
  'error LimitsExceeded(uint256 count, uint256 countMax)',
  'error MinterMismatch(address minter, address caller)',
  'error NameExpired(bytes32 node, uint64 expiresAt)',
  'error NameOwnerMismatch(bytes32 node, address owner, address caller)',
  'error NameTaken(bytes32 node, address owner, uint64 expiresAt)',
  'error NameTermExceeded(bytes32 node, uint256 expiresAt, uint256 expiresAtMax)',
  'error NameWriterMismatch(bytes32 node, address owner, address delegate, address caller)',
  'error NothingDue(address caller)',
  'error PartMismatch(uint64 index)',
  'error PaymentZero()',
  'error PaymentsClosed()',
  'error PeriodZero()',
  'error PolicyInvalid(uint256 commitmentAgeMin, uint256 commitmentAgeMax)',
  'error PowerFinal(bytes32 power)',
  'error PowerMissing(bytes32 power, address holder)',
  'error ProfileOwnerMismatch(bytes32 node, address owner, address caller)',
  'error ReentrancyGuardReentrantCall()',
  'error RefundsNotOpen(uint64 closesAt, uint64 refundsEndAt)',
  'error RewardInvalid(uint256 rewardBips, uint256 rewardBipsMax)',
  'error SafeCastOverflowedUintDowncast(uint8 bits, uint256 value)',
  'error SafeERC20FailedOperation(address token)',
  'error SaleNotOpen(uint64 opensAt, uint64 closesAt)',
  'error SaleNotSuccessful(uint256 raisedWei, uint256 minimumWei, uint64 closesAt)',
  'error SaleSoldOut(uint256 sold)',
  'error SaleTermsInvalid(bool ordered, bool bounded, uint256 rate)',
  'error ShopPaymentMismatch(uint256 paid, uint256 cost)',
  'error ShopSoldOut(uint256 available)',
  'error SignerMismatch(bytes32 peerKey, address signer)',
  'error SiteUnowned(bytes32 site)',
  'error SlashInvalid(bytes32 peerKey, uint96 amount, uint96 reward, uint96 stake)',
  'error StakeEmpty(bytes32 peerKey)',
  'error StatementTrue(bytes32 digest)',
  'error StringTooLong(string str)',
  'error StringsInsufficientHexLength(uint256 value, uint256 length)',
  'error TeamChangeInvalid(address team, address account)',
  'error TeamHasNoDelegates()',
  'error TeamNeedsAdministrator(address team)',
  'error TeamRightMissing(address team, address sender)',
  'error WithdrawalNotDue(address payer, uint40 withdrawableAt)',
] as const

/** Errors that only the first deployment has. */
export const firstErrorTexts = [
  'error EdgeOwnerMismatch(bytes32 peerKey, address owner, address caller)',
  'error EdgeUnknown(bytes32 peerKey)',
  'error NameTermExceeded(bytes32 node, uint64 expiresAt, uint64 expiresAtMax)',
  'error SiteZero()',
  'error TermsInvalid(uint256 terms, uint256 termsMax)',
] as const

const invitation = '(address key, uint8 role, uint40 expiresAt, uint32 usesLeft)'

/** Functions of Members, which only private networks have. */
export const memberCalls = [
  `function invite(${invitation} invitation)`,
  'function revoke(address key)',
  'function join(uint8 role, string name, bytes signature)',
  `function registerEdge(bytes32 peerKey, ${endpoint} endpoint, ${proof})`,
  'function remove(address account)',
  'function members() view returns ' +
    '((address account, uint8 role, address invitation, bytes32 peerKey, string name)[] list)',
  `function invitations() view returns (${invitation}[] list)`,
] as const
