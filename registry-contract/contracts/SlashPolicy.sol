// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {EIP712} from "@openzeppelin/contracts/utils/cryptography/EIP712.sol";
import {MerkleProof} from "@openzeppelin/contracts/utils/cryptography/MerkleProof.sol";
import {EdgeRegistry} from "./EdgeRegistry.sol";
import {Sha256} from "./Sha256.sol";

/// @title What an edge loses its stake for.
/// @author The INXT authors
/// @notice Only for evidence that this contract checks itself: an edge signed that the bytes it served are the block
/// with a certain SHA-256 digest, and they are not. The evidence fits a transaction however large the block is.
/// @dev The bytes are cut into parts of 1,024. SHA-256 goes from one state to the next with each part, from its initial
/// state to the digest. The edge signs a Merkle root over (number of the part, state after it, keccak256 of the part).
/// If the bytes are not the block, then at least one part does not lead from the state before it to the state after it,
/// or the last state is not the digest. The reporter shows that part. An edge that hashes what it serves signs no such
/// root, so nobody can convict it.
///
/// A reader accepts a statement only if it computes the same root from the bytes that it received, so that an edge
/// cannot sign a root over nothing.
///
/// A statement is used up by its EIP-712 digest, not by its signature, of which a second valid form may exist.
contract SlashPolicy is EIP712 {
    // Never stored, so the order is that of the explanation.
    // solhint-disable-next-line gas-struct-packing
    struct Statement {
        /// @notice The edge.
        bytes32 peerKey;
        /// @notice Number of its entry in the EdgeRegistry.
        uint48 entry;
        /// @notice SHA-256 of the block that was requested.
        bytes32 digest;
        /// @notice Number of bytes that were served.
        uint64 length;
        /// @notice Merkle root over the parts.
        bytes32 root;
        /// @notice Seconds since the epoch.
        uint64 servedAt;
    }

    struct Part {
        /// @notice Zero-based position of the part.
        uint64 index;
        bytes data;
        /// @notice The SHA-256 state that the edge signed after this part.
        bytes32 state;
        bytes32[] proof;
        /// @notice State and keccak256 of the part before it; not used for the first part.
        bytes32 stateBefore;
        bytes32 hashBefore;
        bytes32[] proofBefore;
    }

    /// @notice Of `Statement`, for EIP-712.
    bytes32 public constant STATEMENT_TYPEHASH = keccak256(
        "Statement(bytes32 peerKey,uint48 entry,bytes32 digest,uint64 length,bytes32 root,uint64 servedAt)"
    );

    /// @notice Length of all parts but the last, in bytes.
    uint256 public constant PART_LENGTH = 1024;

    /// @notice Ten thousandths in a whole.
    uint256 public constant BIPS = 10_000;

    /// @notice Largest reward: beyond half of a stake it would pay to convict oneself.
    uint256 public constant REWARD_BIPS_MAX = 5_000;

    /// @notice The stakes.
    EdgeRegistry public immutable registry;

    /// @notice The reporter's share of a stake, in ten thousandths.
    uint256 public immutable rewardBips;

    /// @notice Statements that were punished already, by EIP-712 digest.
    mapping(bytes32 evidence => bool used) public isUsed;

    /// @notice Number of reports so far.
    uint64 public sequence;

    /// @notice An edge was convicted.
    /// @param peerKey The edge
    /// @param reporter Who brought the evidence
    /// @param evidence EIP-712 digest of the statement
    /// @param sequence Number of this report
    event EvidenceAccepted(
        bytes32 indexed peerKey, address indexed reporter, bytes32 evidence, uint64 sequence
    );

    /// @notice The reward is too large.
    /// @param rewardBips As given
    /// @param rewardBipsMax The largest one
    error RewardInvalid(uint256 rewardBips, uint256 rewardBipsMax);

    /// @notice The statement was punished already.
    /// @param evidence Its EIP-712 digest
    error EvidenceUsed(bytes32 evidence);

    /// @notice The signer does not answer for this entry.
    /// @param peerKey The edge
    /// @param signer The signer
    error SignerMismatch(bytes32 peerKey, address signer);

    /// @notice The part, or the one before it, is not among those that were served.
    /// @param index Its number
    error PartMismatch(uint64 index);

    /// @notice The part shows no fault.
    /// @param digest The digest that was claimed
    error StatementTrue(bytes32 digest);

    /// @notice There is nothing to take.
    /// @param peerKey The edge
    error StakeEmpty(bytes32 peerKey);

    /// @notice Fixes registry and reward.
    /// @param registry_ Must grant this contract the power SLASHER
    /// @param rewardBips_ The reporter's share of a stake, in ten thousandths
    constructor(EdgeRegistry registry_, uint256 rewardBips_) EIP712("INXT SlashPolicy", "2") {
        if (rewardBips_ > REWARD_BIPS_MAX) revert RewardInvalid(rewardBips_, REWARD_BIPS_MAX);
        registry = registry_;
        rewardBips = rewardBips_;
    }

    /// @notice Takes the whole stake of an edge for a false statement; the caller gets its share.
    /// @param statement What the edge signed
    /// @param owner The present owner of the entry
    /// @param signature By the operator key, 65 bytes
    /// @param part A part that shows the fault
    function report(
        Statement calldata statement,
        address owner,
        bytes calldata signature,
        Part calldata part
    ) external {
        bytes32 evidence = evidenceOf(statement);
        if (isUsed[evidence]) revert EvidenceUsed(evidence);
        bytes32 peerKey = statement.peerKey;
        address signer = ECDSA.recover(evidence, signature);
        EdgeRegistry.Edge memory edge = registry.edge(peerKey, owner);
        bool bound = edge.entry == statement.entry && registry.isAnswerable(peerKey, owner, signer);
        if (!bound) revert SignerMismatch(peerKey, signer);
        if (!_isFalse(statement, part)) revert StatementTrue(statement.digest);
        if (edge.stake == 0) revert StakeEmpty(peerKey);

        isUsed[evidence] = true;
        emit EvidenceAccepted(peerKey, msg.sender, evidence, ++sequence);
        registry.slash(peerKey, owner, edge.stake, msg.sender, uint96((edge.stake * rewardBips) / BIPS));
    }

    /// @notice What the operator key signs.
    /// @param statement The statement
    /// @return Its EIP-712 digest in the domain of this contract
    function evidenceOf(Statement calldata statement) public view returns (bytes32) {
        return _hashTypedDataV4(keccak256(abi.encode(STATEMENT_TYPEHASH, statement)));
    }

    /// @dev Whether SHA-256 does not lead from the signed state before the part to the signed state after it.
    function _isFalse(Statement calldata statement, Part calldata part) private pure returns (bool) {
        uint256 start = part.index * PART_LENGTH;
        uint256 end = start + part.data.length;
        bool isLast = end == statement.length;
        bool complete = isLast ? part.data.length <= PART_LENGTH : part.data.length == PART_LENGTH;
        if (!complete || end > statement.length) revert PartMismatch(part.index);
        _requireLeaf(statement.root, part.index, part.state, keccak256(part.data), part.proof);

        bytes32 state = Sha256.INITIAL;
        if (part.index != 0) {
            state = part.stateBefore;
            _requireLeaf(statement.root, part.index - 1, state, part.hashBefore, part.proofBefore);
        }
        if (isLast && part.state != statement.digest) return true;
        bytes memory data = isLast ? Sha256.padded(part.data, statement.length) : part.data;
        return Sha256.update(state, data) != part.state;
    }

    function _requireLeaf(bytes32 root, uint64 index, bytes32 state, bytes32 hash, bytes32[] calldata proof)
        private
        pure
    {
        // Leaves have 96 bytes and inner nodes 64, so neither can stand for the other.
        bytes32 leaf = keccak256(abi.encode(index, state, hash));
        if (!MerkleProof.verifyCalldata(proof, root, leaf)) revert PartMismatch(index);
    }
}
