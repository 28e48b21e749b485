// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {ERC721} from "@openzeppelin/contracts/token/ERC721/ERC721.sol";
import {Labels} from "./Labels.sol";
import {NameFacts} from "./NameFacts.sol";
import {NameRecords} from "./NameRecords.sol";
import {NameResolver} from "./NameResolver.sol";
import {Powers} from "./Powers.sol";

/// @title Who owns a name, and until when.
/// @author The INXT authors
/// @notice Permanent. A name is an ERC-721 token whose id is its node. Registrars (holders of the power REGISTRAR) sell
/// free names and longer terms, at their own prices and by their own rules. No registrar and no governor can take,
/// shorten, move or change a name that is held or in its grace period.
/// @dev Life of a name:
///
///     free -- register --> held -- its term --> grace -- GRACE --> free
///                           ^ renew <------------|
///
/// As in ENS a token after its term has no owner and cannot be moved; it counts in `balanceOf` until somebody else
/// registers the name.
contract NameRegistry is NameRecords, ERC721, Powers {
    using NameFacts for uint256;

    /// @notice The power to register free names and to extend terms.
    bytes32 public constant REGISTRAR = "registrar";

    /// @notice How long only the owner can have a name again after its term.
    uint256 public constant GRACE = NameFacts.GRACE;

    /// @notice How far ahead a term may end.
    uint256 public constant TERM_MAX = 10 * 365 days;

    /// @notice The node under which all names lie.
    bytes32 public immutable suffixNode;

    /// @notice Address, texts and picture of names, for wallets.
    NameResolver public immutable profiles;

    mapping(address owner => uint256 count) private _counts;

    /// @dev ns.<suffix> is where the network's own name servers live.
    bytes32 private constant _NAME_SERVERS = keccak256("ns");
    /// @dev Below ipfs.<suffix> is content by its hash.
    bytes32 private constant _CONTENT_BY_HASH = keccak256("ipfs");

    /// @notice The name has a new owner, and no content, zone or delegate of an earlier one. Content of this
    /// registration follows as an event of its own.
    /// @param node The name
    /// @param label Its label
    /// @param owner The owner
    /// @param expiresAt The first second after the term
    /// @param sequence Number of this change
    event NameRegistered(
        bytes32 indexed node, string label, address indexed owner, uint64 expiresAt, uint64 sequence
    );

    /// @notice The term of the name is longer.
    /// @param node The name
    /// @param expiresAt The first second after the term
    /// @param sequence Number of this change
    event NameExtended(bytes32 indexed node, uint64 expiresAt, uint64 sequence);

    /// @notice The name has another owner and no delegates; content, zone and term are unchanged.
    /// @param node The name
    /// @param from The owner before
    /// @param to The owner now
    /// @param sequence Number of this change
    event NameTransferred(bytes32 indexed node, address indexed from, address indexed to, uint64 sequence);

    /// @notice Nobody can own this label.
    /// @param label The label
    error LabelReserved(string label);

    /// @notice The name is held, or in its grace period.
    /// @param node The name
    /// @param owner Its owner
    /// @param expiresAt End of its term
    error NameTaken(bytes32 node, address owner, uint64 expiresAt);

    /// @notice The term would end too far ahead, or is no longer than before.
    /// @param node The name
    /// @param expiresAt When it would end
    /// @param expiresAtMax When it may end
    error NameTermExceeded(bytes32 node, uint256 expiresAt, uint256 expiresAtMax);

    /// @notice Fixes the suffix, and the first registrar and governor.
    /// @param unbondingTerm See Powers
    /// @param governor Announces changes from the start
    /// @param registrar Sells names from the start; its address may be computed before it is deployed
    /// @param profiles_ Its address may be computed, too
    /// @param suffixNode_ The node under which all names lie
    constructor(
        uint256 unbondingTerm,
        address governor,
        address registrar,
        NameResolver profiles_,
        bytes32 suffixNode_
    ) ERC721("INXT names", "INXTNAME") Powers(unbondingTerm, governor) {
        profiles = profiles_;
        suffixNode = suffixNode_;
        _grantNow(REGISTRAR, registrar);
    }

    /// @notice Gives a free name to an owner. Only for registrars.
    /// @param label The label
    /// @param to The owner
    /// @param duration Length of the term in seconds
    /// @param hash What the name points at from the start (EIP-1577); may be empty
    /// @return node The name
    /// @return expiredAt End of the last term; 0 for a name that was never registered
    /// @return sequence Number of the registration
    function register(string calldata label, address to, uint256 duration, bytes calldata hash)
        external
        returns (bytes32 node, uint64 expiredAt, uint64 sequence)
    {
        _requirePower(REGISTRAR);
        if (to == address(0)) revert ERC721InvalidReceiver(to);
        node = nodeOf(label);
        Name storage name = _names[node];
        uint256 facts = name.facts;
        expiredAt = facts.expiresAt();
        if (expiredAt != 0) facts = _release(node, name, facts);

        uint256 expiresAt = _termEnd(node, block.timestamp, duration);
        facts = facts.owned(to).expiring(expiresAt).counted();
        sequence = facts.sequence();
        ++_counts[to];
        emit NameRegistered(node, label, to, uint64(expiresAt), sequence);
        if (hash.length != 0) {
            facts = _writeHash(name, facts, _CONTENT, hash);
            emit ContenthashChanged(node, hash, facts.sequence());
        }
        name.facts = facts;
        emit Transfer(address(0), to, uint256(node));
    }

    /// @notice Extends a term. Only for registrars. In the grace period the name returns to its owner unchanged.
    /// @param node The name
    /// @param expected The owner for whom the term is bought: if another one has the name by now, the call fails
    /// @param duration Additional seconds
    /// @return sequence Number of this change
    function renew(bytes32 node, address expected, uint256 duration) external returns (uint64 sequence) {
        _requirePower(REGISTRAR);
        uint256 facts = _names[node].facts;
        uint64 before = facts.expiresAt();
        if (_isFree(before)) revert NameExpired(node, before);
        if (facts.owner() != expected) revert NameOwnerMismatch(node, facts.owner(), expected);
        uint256 expiresAt = _termEnd(node, before, duration);
        facts = facts.expiring(expiresAt).counted();
        sequence = facts.sequence();
        _names[node].facts = facts;
        emit NameExtended(node, uint64(expiresAt), sequence);
    }

    /// @notice Whether a registrar can register the label now. Reverts for labels that nobody can own.
    /// @param label The label
    /// @return free Whether it is free
    /// @return expiredAt End of the last term; 0 for a name that was never registered
    function available(string calldata label) external view returns (bool free, uint64 expiredAt) {
        expiredAt = _names[nodeOf(label)].facts.expiresAt();
        free = _isFree(expiredAt);
    }

    /// @notice The resolver of a name, for programs that know ENS (EIP-137).
    /// @param node The name
    /// @return The zero address after the term
    function resolver(bytes32 node) external view returns (address) {
        return owner(node) == address(0) ? address(0) : address(profiles);
    }

    /// @notice Name, picture and attributes of a token, as a data URL.
    /// @param tokenId The node
    /// @return JSON as ERC-721 describes it
    function tokenURI(uint256 tokenId) public view override returns (string memory) {
        _requireOwned(tokenId);
        return profiles.tokenURI(bytes32(tokenId));
    }

    /// @notice How many names an address owns, including those after their term that nobody else registered yet.
    /// @param who The owner
    /// @return The number of names
    function balanceOf(address who) public view override returns (uint256) {
        if (who == address(0)) revert ERC721InvalidOwner(who);
        return _counts[who];
    }

    /// @notice ERC-165: ERC-721 with metadata, and the ENS profile `contenthash(bytes32)`, 0xbc1c58d1.
    /// @param interfaceId The interface
    /// @return Whether this contract has it
    function supportsInterface(bytes4 interfaceId) public view override returns (bool) {
        return interfaceId == this.contenthash.selector || super.supportsInterface(interfaceId);
    }

    /// @notice The node of a label. Reverts for labels that nobody can own.
    /// @param label The label
    /// @return keccak256(suffixNode, keccak256(label))
    function nodeOf(string calldata label) public view returns (bytes32) {
        Labels.requireValid(bytes(label));
        bytes32 hash = keccak256(bytes(label));
        if (hash == _NAME_SERVERS || hash == _CONTENT_BY_HASH) revert LabelReserved(label);
        return keccak256(abi.encodePacked(suffixNode, hash));
    }

    /// @dev Every move of a token comes through here with the address that asked for it. Tokens are registered in
    /// `register` and never burned.
    function _update(address to, uint256 tokenId, address auth) internal override returns (address from) {
        bytes32 node = bytes32(tokenId);
        Name storage name = _names[node];
        uint256 facts = _requireHeld(node, name);
        from = facts.owner();
        _checkAuthorized(from, auth, tokenId);
        facts = _withoutDelegates(name, facts).owned(to).counted();
        name.facts = facts;
        _approve(address(0), tokenId, address(0), false);
        // The owner of a token counts at least one, and there are fewer names than 2^256.
        unchecked {
            --_counts[from];
            ++_counts[to];
        }
        emit NameTransferred(node, from, to, facts.sequence());
        emit Transfer(from, to, tokenId);
    }

    function _ownerOf(uint256 tokenId) internal view override returns (address) {
        return owner(bytes32(tokenId));
    }

    /// @dev Takes a name from an owner whose grace period is over.
    function _release(bytes32 node, Name storage name, uint256 facts) private returns (uint256) {
        address before = facts.owner();
        if (!_isFree(facts.expiresAt())) revert NameTaken(node, before, facts.expiresAt());
        --_counts[before];
        _approve(address(0), uint256(node), address(0), false);
        emit Transfer(before, address(0), uint256(node));
        return _cleared(name, facts);
    }

    function _isFree(uint256 expiredAt) private view returns (bool) {
        unchecked {
            return expiredAt == 0 || block.timestamp >= expiredAt + GRACE;
        }
    }

    function _termEnd(bytes32 node, uint256 from, uint256 duration) internal view virtual returns (uint256 expiresAt) {
        unchecked {
            uint256 expiresAtMax = block.timestamp + TERM_MAX;
            expiresAt = from + duration;
            // A duration that wraps around would end before it begins.
            if (expiresAt > expiresAtMax || expiresAt <= from) revert NameTermExceeded(node, expiresAt, expiresAtMax);
        }
    }
}
