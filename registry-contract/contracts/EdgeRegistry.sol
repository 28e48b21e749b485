// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {ReentrancyGuardTransient} from "@openzeppelin/contracts/utils/ReentrancyGuardTransient.sol";
import {InxtSpender} from "./InxtSpender.sol";
import {Powers} from "./Powers.sol";

/// @title The edges of the network: who answers for each, where to reach it, and its stake.
/// @author The INXT authors
/// @notice Permanent. An edge is known by its Ed25519 public key. An entry belongs to a key and an owner, so nobody can
/// block an edge by registering its key. Three addresses share an entry: the owner holds the stake and may transfer
/// the entry; the operator key, which is on the server, may change the endpoint and signs statements; the payout
/// address receives earnings. The stake returns some time after the edge has left, less what slashers took.
/// @dev Checking an Ed25519 signature costs about a million gas, so the contract passes the edge's signature of its
/// owner on in an event, and readers check it: an entry without a valid one does not count. The key signs
/// "inxt/edge-owner/1", 0, chain id (32 bytes), this contract (20), owner (20), signedAt (8). Of several entries of one
/// key the one with the latest signature counts.
///
/// Life of an entry:
///
///     none -- register --> bonded -- unbond --> unbonding -- unbondingTerm, withdraw --> none
///                            ^------ rebond ------|
///
/// Until `withdraw` the stake can be slashed. INXT held here = all stakes + all rewards not collected yet.
contract EdgeRegistry is InxtSpender, Powers, ReentrancyGuardTransient {
    using SafeERC20 for IERC20;

    // solhint-disable-next-line gas-struct-packing
    struct Edge {
        /// @notice Signs statements and may change the endpoint.
        address operatorKey;
        uint96 stake;
        /// @notice Receives earnings.
        address payout;
        /// @notice Number of the entry, never used again: terms for an old entry pay no later one of the same key.
        uint48 entry;
        /// @notice When the stake may be withdrawn; 0 for an edge that has not left.
        uint40 withdrawableAt;
        Endpoint endpoint;
    }

    struct Endpoint {
        /// @notice Zero for none; one of the two addresses must be given.
        bytes4 ipv4;
        /// @notice Zero for none.
        bytes16 ipv6;
        uint16 dnsPort;
        uint16 httpPort;
        /// @notice Zero for none; the other ports must be given.
        uint16 httpsPort;
        uint16 overlayPort;
    }

    /// @notice The edge's own word for its owner.
    struct OwnerProof {
        /// @notice Seconds since the epoch.
        uint64 signedAt;
        /// @notice Ed25519, 64 bytes.
        bytes signature;
    }

    /// @notice The power to take stakes.
    bytes32 public constant SLASHER = "slasher";

    /// @notice Slashed INXT goes here; nobody has a key to this address.
    address public constant BURNED = 0x000000000000000000000000000000000000dEaD;

    /// @notice Smallest stake of an edge, in INXT wei.
    uint96 public immutable stakeMin;

    /// @notice How long a stake stays after its edge has left, in seconds.
    uint40 public immutable unbondingTerm;

    /// @notice Number of changes so far.
    uint64 public sequence;

    /// @notice Number of entries so far.
    uint48 public entryCount;

    /// @notice What a reporter may collect, in INXT wei.
    mapping(address reporter => uint256 amount) public rewards;

    /// @notice To whom the owner offers an entry; zero for nobody.
    mapping(bytes32 peerKey => mapping(address owner => address to)) public offers;

    mapping(bytes32 peerKey => mapping(address owner => Edge edge)) private _edges;
    /// @dev Until when a replaced key still speaks for its entry, so that replacing it is no way out.
    mapping(uint256 entry => mapping(address operatorKey => uint256 until)) private _answerableUntil;

    /// @notice The edge's signature of its owner, for readers to check.
    /// @param peerKey The edge's Ed25519 public key
    /// @param owner The owner
    /// @param signedAt Seconds since the epoch
    /// @param signature Ed25519
    /// @param sequence Number of this change
    event EdgeOwnerSigned(
        bytes32 indexed peerKey, address indexed owner, uint64 signedAt, bytes signature, uint64 sequence
    );

    /// @notice The entry is new or changed; the event has all of it.
    /// @param peerKey The edge's Ed25519 public key
    /// @param owner The owner
    /// @param edge The entry now
    /// @param sequence Number of this change
    event EdgeChanged(bytes32 indexed peerKey, address indexed owner, Edge edge, uint64 sequence);

    /// @notice The entry is gone: its stake was withdrawn, or it belongs to another owner now.
    /// @param peerKey The edge
    /// @param owner The owner before
    /// @param entry Number of the entry
    /// @param sequence Number of this change
    event EdgeRemoved(bytes32 indexed peerKey, address indexed owner, uint48 entry, uint64 sequence);

    /// @notice A slasher took stake; EdgeChanged with the rest follows.
    /// @param peerKey The edge
    /// @param owner The owner
    /// @param reporter Who brought the evidence
    /// @param burned In INXT wei
    /// @param reward What the reporter may collect, in INXT wei
    /// @param sequence Number of this change
    event StakeSlashed(
        bytes32 indexed peerKey,
        address indexed owner,
        address indexed reporter,
        uint96 burned,
        uint96 reward,
        uint64 sequence
    );

    /// @notice A reporter was paid.
    /// @param reporter The reporter
    /// @param amount In INXT wei
    /// @param sequence Number of this change
    event RewardCollected(address indexed reporter, uint256 amount, uint64 sequence);

    /// @notice Peer key, operator key and payout address must not be zero.
    /// @param peerKey As given
    /// @param operatorKey As given
    error EdgeKeyInvalid(bytes32 peerKey, address operatorKey);

    /// @notice There is no address, or no port where there must be one.
    /// @param endpoint As given
    error EdgeEndpointInvalid(Endpoint endpoint);

    /// @notice The stake is too small.
    /// @param stake What it would be, in INXT wei
    /// @param stakeMin What it must be, in INXT wei
    error EdgeStakeInvalid(uint96 stake, uint96 stakeMin);

    /// @notice This owner has an entry for the key already.
    /// @param peerKey The edge
    /// @param owner The owner
    error EdgeTaken(bytes32 peerKey, address owner);

    /// @notice This owner has no entry for the key.
    /// @param peerKey The edge
    /// @param owner The owner
    error EdgeUnknown(bytes32 peerKey, address owner);

    /// @notice Only the owner and the operator key may do this.
    /// @param peerKey The edge
    /// @param owner The owner
    /// @param caller The caller
    error EdgeWriterMismatch(bytes32 peerKey, address owner, address caller);

    /// @notice The entry was not offered to the caller.
    /// @param peerKey The edge
    /// @param owner The owner
    /// @param caller The caller
    error EdgeNotOffered(bytes32 peerKey, address owner, address caller);

    /// @notice The edge has left.
    /// @param peerKey The edge
    /// @param withdrawableAt When its stake may be withdrawn
    error EdgeLeft(bytes32 peerKey, uint64 withdrawableAt);

    /// @notice The edge has not left (`withdrawableAt` 0), or not long enough ago.
    /// @param peerKey The edge
    /// @param withdrawableAt When its stake may be withdrawn
    error EdgeBonded(bytes32 peerKey, uint64 withdrawableAt);

    /// @notice More was to be taken than there is, or more to be given than was taken.
    /// @param peerKey The edge
    /// @param amount What was to be taken, in INXT wei
    /// @param reward What was to be given, in INXT wei
    /// @param stake What there is, in INXT wei
    error SlashInvalid(bytes32 peerKey, uint96 amount, uint96 reward, uint96 stake);

    /// @notice Fixes the terms of a stake, and the first slasher and governor.
    /// @param token_ INXT
    /// @param governor Announces changes from the start
    /// @param slasher Takes stakes from the start; its address may be computed before it is deployed
    /// @param stakeMin_ Smallest stake of an edge, in INXT wei
    /// @param unbondingTerm_ How long a stake stays after its edge has left, in seconds
    constructor(IERC20 token_, address governor, address slasher, uint96 stakeMin_, uint40 unbondingTerm_)
        InxtSpender(token_)
        Powers(unbondingTerm_, governor)
    {
        stakeMin = stakeMin_;
        unbondingTerm = unbondingTerm_;
        _grantNow(SLASHER, slasher);
    }

    /// @notice Enters an edge; the caller becomes its owner and pays the stake.
    /// @param peerKey The edge's Ed25519 public key
    /// @param operatorKey Signs statements and may change the endpoint
    /// @param payout Receives earnings
    /// @param endpoint Where to reach the edge
    /// @param stake In INXT wei
    /// @param proof The edge's own word for its owner
    function register(
        bytes32 peerKey,
        address operatorKey,
        address payout,
        Endpoint calldata endpoint,
        uint96 stake,
        OwnerProof calldata proof
    ) external nonReentrant {
        bool isComplete = peerKey != 0 && operatorKey != address(0) && payout != address(0);
        if (!isComplete) revert EdgeKeyInvalid(peerKey, operatorKey);
        Edge storage edge_ = _requireNone(peerKey);
        if (stake < stakeMin) revert EdgeStakeInvalid(stake, stakeMin);
        (edge_.operatorKey, edge_.stake) = (operatorKey, stake);
        (edge_.payout, edge_.entry) = (payout, ++entryCount);
        _setEndpoint(edge_, endpoint);
        emit EdgeOwnerSigned(peerKey, msg.sender, proof.signedAt, proof.signature, ++sequence);
        _emitEdge(peerKey, msg.sender, edge_);
        token.safeTransferFrom(msg.sender, address(this), stake);
    }

    /// @notice Changes the endpoint; for the owner and the operator key.
    /// @param peerKey The edge
    /// @param owner The owner of the entry
    /// @param endpoint Where to reach the edge
    function setEndpoint(bytes32 peerKey, address owner, Endpoint calldata endpoint) external {
        Edge storage edge_ = _requireBonded(peerKey, owner);
        if (msg.sender != owner && msg.sender != edge_.operatorKey) {
            revert EdgeWriterMismatch(peerKey, owner, msg.sender);
        }
        _setEndpoint(edge_, endpoint);
        _emitEdge(peerKey, owner, edge_);
    }

    /// @notice Changes operator key and payout address of the caller's own entry.
    /// @param peerKey The edge
    /// @param operatorKey The key before it answers for one more unbonding term
    /// @param payout Receives earnings
    function setKeys(bytes32 peerKey, address operatorKey, address payout) external {
        Edge storage edge_ = _requireBonded(peerKey, msg.sender);
        if (operatorKey == address(0) || payout == address(0)) revert EdgeKeyInvalid(peerKey, operatorKey);
        if (edge_.operatorKey != operatorKey) {
            _answerableUntil[edge_.entry][edge_.operatorKey] = block.timestamp + unbondingTerm;
        }
        (edge_.operatorKey, edge_.payout) = (operatorKey, payout);
        _emitEdge(peerKey, msg.sender, edge_);
    }

    /// @notice Adds to the stake of the caller's own entry.
    /// @param peerKey The edge
    /// @param amount In INXT wei
    function addStake(bytes32 peerKey, uint96 amount) external nonReentrant {
        Edge storage edge_ = _requireBonded(peerKey, msg.sender);
        edge_.stake += amount;
        if (edge_.stake < stakeMin) revert EdgeStakeInvalid(edge_.stake, stakeMin);
        _emitEdge(peerKey, msg.sender, edge_);
        token.safeTransferFrom(msg.sender, address(this), amount);
    }

    /// @notice Offers the caller's own entry, with stake and earnings, to another owner.
    /// @param peerKey The edge
    /// @param to The new owner; the zero address withdraws an offer
    function offer(bytes32 peerKey, address to) external {
        _requireEntry(peerKey, msg.sender);
        offers[peerKey][msg.sender] = to;
    }

    /// @notice Takes an entry that was offered to the caller, who also receives its earnings from now on.
    /// @param peerKey The edge
    /// @param from The owner before
    /// @param proof The edge's own word for its new owner
    function accept(bytes32 peerKey, address from, OwnerProof calldata proof) external {
        if (offers[peerKey][from] != msg.sender) revert EdgeNotOffered(peerKey, from, msg.sender);
        Edge memory moved = _edges[peerKey][from];
        Edge storage edge_ = _requireNone(peerKey);
        delete offers[peerKey][from];
        delete _edges[peerKey][from];
        moved.payout = msg.sender;
        _edges[peerKey][msg.sender] = moved;
        emit EdgeRemoved(peerKey, from, moved.entry, ++sequence);
        emit EdgeOwnerSigned(peerKey, msg.sender, proof.signedAt, proof.signature, ++sequence);
        _emitEdge(peerKey, msg.sender, edge_);
    }

    /// @notice Takes the caller's own edge off the list; the stake can be withdrawn after the unbonding term.
    /// @param peerKey The edge
    function unbond(bytes32 peerKey) external {
        Edge storage edge_ = _requireBonded(peerKey, msg.sender);
        edge_.withdrawableAt = uint40(block.timestamp) + unbondingTerm;
        _emitEdge(peerKey, msg.sender, edge_);
    }

    /// @notice Puts the caller's own edge back on the list, at any time before `withdraw`.
    /// @param peerKey The edge
    function rebond(bytes32 peerKey) external {
        Edge storage edge_ = _requireEntry(peerKey, msg.sender);
        if (edge_.withdrawableAt == 0) revert EdgeBonded(peerKey, 0);
        edge_.withdrawableAt = 0;
        _emitEdge(peerKey, msg.sender, edge_);
    }

    /// @notice Returns the stake to the caller and removes the entry.
    /// @param peerKey The edge
    function withdraw(bytes32 peerKey) external nonReentrant {
        Edge memory gone = _requireEntry(peerKey, msg.sender);
        uint40 withdrawableAt = gone.withdrawableAt;
        if (withdrawableAt == 0 || block.timestamp < withdrawableAt) revert EdgeBonded(peerKey, withdrawableAt);
        delete _edges[peerKey][msg.sender];
        delete offers[peerKey][msg.sender];
        emit EdgeRemoved(peerKey, msg.sender, gone.entry, ++sequence);
        token.safeTransfer(msg.sender, gone.stake);
    }

    /// @notice Takes stake: part for the reporter, the rest is burned. Only for slashers.
    /// @param peerKey The edge
    /// @param owner The owner of the entry
    /// @param amount What is taken, in INXT wei
    /// @param reporter Who brought the evidence
    /// @param reward What the reporter may collect of it, in INXT wei
    function slash(bytes32 peerKey, address owner, uint96 amount, address reporter, uint96 reward)
        external
        nonReentrant
    {
        _requirePower(SLASHER);
        Edge storage edge_ = _requireEntry(peerKey, owner);
        uint96 stake = edge_.stake;
        if (amount > stake || reward > amount) revert SlashInvalid(peerKey, amount, reward, stake);
        edge_.stake = stake - amount;
        rewards[reporter] += reward;
        emit StakeSlashed(peerKey, owner, reporter, amount - reward, reward, ++sequence);
        _emitEdge(peerKey, owner, edge_);
        token.safeTransfer(BURNED, amount - reward);
    }

    /// @notice Pays the caller what it earned by reports.
    /// @return amount In INXT wei
    function collect() external nonReentrant returns (uint256 amount) {
        amount = rewards[msg.sender];
        delete rewards[msg.sender];
        emit RewardCollected(msg.sender, amount, ++sequence);
        token.safeTransfer(msg.sender, amount);
    }

    /// @notice An entry.
    /// @param peerKey The edge
    /// @param owner The owner
    /// @return All zero when there is none
    function edge(bytes32 peerKey, address owner) external view returns (Edge memory) {
        return _edges[peerKey][owner];
    }

    /// @notice Whether a signature by this key binds the entry now: the operator key does, and one that was replaced
    /// less than an unbonding term ago.
    /// @param peerKey The edge
    /// @param owner The owner
    /// @param operatorKey The signer
    /// @return False also when there is no such entry
    function isAnswerable(bytes32 peerKey, address owner, address operatorKey) external view returns (bool) {
        Edge storage edge_ = _edges[peerKey][owner];
        if (edge_.entry == 0) return false;
        return edge_.operatorKey == operatorKey || block.timestamp < _answerableUntil[edge_.entry][operatorKey];
    }

    function _setEndpoint(Edge storage edge_, Endpoint calldata endpoint) private {
        bool reachable = endpoint.ipv4 != 0 || endpoint.ipv6 != 0;
        bool complete = endpoint.dnsPort != 0 && endpoint.httpPort != 0 && endpoint.overlayPort != 0;
        if (!reachable || !complete) revert EdgeEndpointInvalid(endpoint);
        edge_.endpoint = endpoint;
    }

    function _emitEdge(bytes32 peerKey, address owner, Edge storage edge_) private {
        emit EdgeChanged(peerKey, owner, edge_, ++sequence);
    }

    function _requireNone(bytes32 peerKey) private view returns (Edge storage edge_) {
        edge_ = _edges[peerKey][msg.sender];
        if (edge_.entry != 0) revert EdgeTaken(peerKey, msg.sender);
    }

    function _requireEntry(bytes32 peerKey, address owner) private view returns (Edge storage edge_) {
        edge_ = _edges[peerKey][owner];
        if (edge_.entry == 0) revert EdgeUnknown(peerKey, owner);
    }

    function _requireBonded(bytes32 peerKey, address owner) private view returns (Edge storage edge_) {
        edge_ = _requireEntry(peerKey, owner);
        if (edge_.withdrawableAt != 0) revert EdgeLeft(peerKey, edge_.withdrawableAt);
    }
}
