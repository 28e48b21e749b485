// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {EnumerableSet} from "@openzeppelin/contracts/utils/structs/EnumerableSet.sol";
import {EdgeRegistry} from "./EdgeRegistry.sol";
import {InxtToken} from "./InxtToken.sol";
import {NameRecords} from "./NameRecords.sol";
import {NameRegistry} from "./NameRegistry.sol";

// solhint-disable gas-custom-errors, reason-string, gas-small-strings, gas-struct-packing

/// @title Who takes part in a private network.
/// @author The INXT authors
/// @notice The built-in chain accepts a transaction only if `mayTransact` allows it. The sequencer invites and removes
/// members; its account is the coinbase of each block. This contract owns the entries of all edges. It is the only
/// minter of the token, so nobody else can pay a stake.
/// @dev Commands show the reason of a failed call as it is, so the reasons are sentences.
contract Members {
    using EnumerableSet for EnumerableSet.AddressSet;

    /// @notice An edge may also do everything that a publisher may.
    enum Role {
        None,
        Publisher,
        Edge
    }

    struct Member {
        address account;
        Role role;
        /// @notice The key of the invitation that the member used.
        address invitation;
        /// @notice Zero until the member has registered an edge.
        bytes32 peerKey;
        string name;
    }

    struct Invitation {
        /// @notice Whoever has the private key of this address is invited.
        address key;
        Role role;
        /// @notice Seconds since the epoch.
        uint40 expiresAt;
        uint32 usesLeft;
    }

    struct Peer {
        bytes32 peerKey;
        address account;
        bytes4 ipv4;
        uint16 httpPort;
    }

    /// @dev The lists must fit the gas of one call.
    uint256 private constant _MEMBERS_MAX = 300;
    uint256 private constant _INVITATIONS_MAX = 100;
    uint256 private constant _NAME_BYTES_MAX = 64;

    InxtToken private immutable _token;
    NameRegistry private immutable _names;
    EdgeRegistry private immutable _edges;

    EnumerableSet.AddressSet private _accounts;
    EnumerableSet.AddressSet private _edgeAccounts;
    EnumerableSet.AddressSet private _keys;
    mapping(address account => Member member) private _members;
    mapping(address key => Invitation invitation) private _invitations;
    mapping(address target => bool isOpen) private _isOpen;
    mapping(address account => bool wasRemoved) private _wasRemoved;

    /// @notice Makes the deployer the first member.
    /// @param token Its minter is this contract
    /// @param names A LastingNameRegistry
    /// @param edges_ Its smallest stake is 1, and its unbonding term is 0
    /// @param open The other contracts that members may call
    /// @param name The name of the first member
    constructor(InxtToken token, NameRegistry names, EdgeRegistry edges_, address[] memory open, string memory name) {
        (_token, _names, _edges) = (token, names, edges_);
        for (uint256 i = 0; i < open.length; ++i) {
            _isOpen[open[i]] = true;
        }
        _isOpen[address(this)] = true;
        _add(Role.Edge, address(0), name);
    }

    /// @notice Opens an invitation, and forgets those that have expired.
    /// @param invitation The invitation
    function invite(Invitation calldata invitation) external {
        _requireSequencer();
        for (uint256 i = _keys.length(); i > 0; --i) {
            address key = _keys.at(i - 1);
            if (block.timestamp >= _invitations[key].expiresAt) _close(key);
        }
        require(_keys.length() < _INVITATIONS_MAX, "100 invitations are open. Revoke one of them first.");
        _keys.add(invitation.key);
        _invitations[invitation.key] = invitation;
    }

    /// @notice Closes an invitation. Members who have used it stay.
    /// @param key The key of the invitation
    function revoke(address key) external {
        _requireSequencer();
        _close(key);
    }

    /// @notice Makes the caller a member.
    /// @param role At most the role of the invitation
    /// @param name For people; it need not be unique
    /// @param signature By the key of the invitation, of keccak256(abi.encode(chain id, caller, role, name))
    function join(Role role, string calldata name, bytes calldata signature) external {
        address key = ECDSA.recover(keccak256(abi.encode(block.chainid, msg.sender, role, name)), signature);
        Invitation storage invitation = _invitations[key];
        require(block.timestamp < invitation.expiresAt, "The invitation has expired, is used up, or was revoked.");
        require(role != Role.None && role <= invitation.role, "The invitation is for a publisher, not for an edge.");
        if (--invitation.usesLeft == 0) _close(key);
        _add(role, key, name);
    }

    /// @notice Enters the caller's edge into the EdgeRegistry. The caller becomes its operator key.
    /// @param peerKey The edge's Ed25519 public key
    /// @param endpoint Where to reach the edge
    /// @param proof The edge's signature of this contract as its owner
    function registerEdge(
        bytes32 peerKey,
        EdgeRegistry.Endpoint calldata endpoint,
        EdgeRegistry.OwnerProof calldata proof
    ) external {
        require(_members[msg.sender].role == Role.Edge, "This member was not invited as an edge.");
        require(_edgeAccounts.add(msg.sender), "This member has an edge already. Join with an empty data folder.");
        _members[msg.sender].peerKey = peerKey;
        _token.mint(address(this), 1);
        _token.approve(address(_edges), 1);
        _edges.register(peerKey, msg.sender, msg.sender, endpoint, 1, proof);
    }

    /// @notice Removes a member with its edge. Its invitation is closed, because the member could use it again.
    /// @param account The caller, or any member if the caller is the sequencer
    function remove(address account) external {
        if (account != msg.sender) _requireSequencer();
        require(account != block.coinbase, "The sequencer cannot leave. Let another edge take over first.");
        require(_accounts.remove(account), "There is no such member.");
        Member memory gone = _members[account];
        delete _members[account];
        _wasRemoved[account] = true;
        _close(gone.invitation);
        if (!_edgeAccounts.remove(account)) return;
        _edges.unbond(gone.peerKey);
        _edges.withdraw(gone.peerKey);
    }

    /// @notice Transfers a name without the consent of its owner.
    /// @param node The name
    /// @param to A member
    function assign(bytes32 node, address to) external {
        _requireSequencer();
        require(_accounts.contains(to), "There is no such member.");
        _names.transferFrom(_names.owner(node), to, uint256(node));
    }

    /// @notice Whether the chain may accept a transaction. It must also succeed.
    /// @dev Others than members can only join, or act as the deploy key of a member's name. The NameRegistry checks
    /// that they are its delegate.
    /// @param sender Its sender
    /// @param to Its receiver
    /// @param data Its data
    /// @return False for strangers
    function mayTransact(address sender, address to, bytes calldata data) external view returns (bool) {
        if (_accounts.contains(sender)) return _isOpen[to];
        bytes4 selector = bytes4(data);
        if (to == address(this)) return selector == this.join.selector;
        bool setsHash = selector == NameRecords.setContenthash.selector || selector == NameRecords.setZonehash.selector;
        if (to != address(_names) || !setsHash || _wasRemoved[sender]) return false;
        return _accounts.contains(_names.owner(bytes32(data[4:])));
    }

    /// @notice All members.
    /// @return list In no particular order
    function members() external view returns (Member[] memory list) {
        list = new Member[](_accounts.length());
        for (uint256 i = 0; i < list.length; ++i) {
            list[i] = _members[_accounts.at(i)];
        }
    }

    /// @notice The invitations that were neither used up nor revoked.
    /// @return list Some may have expired
    function invitations() external view returns (Invitation[] memory list) {
        list = new Invitation[](_keys.length());
        for (uint256 i = 0; i < list.length; ++i) {
            list[i] = _invitations[_keys.at(i)];
        }
    }

    /// @notice The registered edges, which keep the copies of the chain.
    /// @return list In no particular order
    function edges() external view returns (Peer[] memory list) {
        list = new Peer[](_edgeAccounts.length());
        for (uint256 i = 0; i < list.length; ++i) {
            address account = _edgeAccounts.at(i);
            bytes32 peerKey = _members[account].peerKey;
            EdgeRegistry.Endpoint memory endpoint = _edges.edge(peerKey, address(this)).endpoint;
            list[i] = Peer(peerKey, account, endpoint.ipv4, endpoint.httpPort);
        }
    }

    function _add(Role role, address key, string memory name) private {
        require(bytes(name).length <= _NAME_BYTES_MAX, "The name of a member has at most 64 bytes.");
        require(_accounts.length() < _MEMBERS_MAX, "The network has 300 members. Remove one of them first.");
        require(_accounts.add(msg.sender), "This key is a member already.");
        _members[msg.sender] = Member(msg.sender, role, key, 0, name);
    }

    function _close(address key) private {
        _keys.remove(key);
        delete _invitations[key];
    }

    function _requireSequencer() private view {
        require(msg.sender == block.coinbase, "Only the sequencer may do this.");
    }
}
