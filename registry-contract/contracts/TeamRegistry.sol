// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {MessageHashUtils} from "@openzeppelin/contracts/utils/cryptography/MessageHashUtils.sol";
import {Strings} from "@openzeppelin/contracts/utils/Strings.sol";
import {Labels} from "./Labels.sol";
import {NameRecords} from "./NameRecords.sol";
import {NameRegistry} from "./NameRegistry.sol";
import {NameResolver} from "./NameResolver.sol";
import {TeamAccount} from "./TeamAccount.sol";

/// @title The members and keys of all teams.
/// @author The INXT authors
/// @notice Permanent, and without a governor. Anybody can create a team. Its TeamAccount sends a call for a member or
/// a key only if names/rights.ts allows it too.
/// @dev Changes are stored as well as emitted. Readers therefore need no old logs, which many endpoints limit or
/// delete, and `digest` shows them whether a reorganisation has replaced a change.
contract TeamRegistry {
    enum Kind {
        Founded,
        Joined,
        RoleChanged,
        Removed,
        KeyAdded,
        KeyRevoked,
        KeyAdopted
    }

    enum Role {
        None,
        Administrator,
        Publisher,
        Viewer,
        Key
    }

    /// @dev Each kind uses only some fields. The contract sets `madeAt`, `blockNumber` and `by`.
    struct Change {
        address team;
        Kind kind;
        Role role;
        uint40 madeAt;
        uint40 blockNumber;
        address by;
        /// @notice One bit for each scope of a key.
        uint32 scopes;
        /// @notice A key is void from this time on, in ms since the epoch; 0 for never.
        uint64 untilAt;
        address account;
        /// @notice The name of a member or key is spelled like a label.
        bytes name;
        /// @notice Labels with a space between them, or "*" for all.
        bytes sites;
        /// @notice Further domains of a key, with a space between them. Only edges read them.
        bytes domains;
    }

    /// @dev A member or a key. Changes are numbered from 1.
    struct Holder {
        /// @notice None after a removal or revocation.
        Role role;
        /// @notice Index of the change that holds the sites, and the scopes and expiry of a key.
        uint40 grant;
        /// @notice Index of the change by which a member last joined, or a key got its sponsor.
        uint40 since;
        /// @notice Only a key has one.
        address sponsor;
    }

    struct Team {
        uint128 administrators;
        uint128 keys;
        uint40[] changes;
        mapping(address account => Holder holder) holders;
    }

    /// @notice Bound for the name, sites and domains of one change together, in bytes.
    uint256 public constant TEXT_LENGTH_MAX = 1400;

    /// @notice Bound for the keys of a team, also those that have ended. Every edge keeps them in memory.
    uint256 public constant KEYS_MAX = 5000;

    /// @notice The owners of names.
    NameRegistry public immutable registry;

    /// @notice SHA-256 of the digest before and the newest change, as `changes` returns it.
    bytes32 public digest;

    uint256 private constant _PAGE = 25;
    uint32 private constant _PUBLISH = 1 << 0;
    uint32 private constant _DNS = 1 << 1;
    /// @dev No key has this scope.
    uint32 private constant _MANAGE = 0;
    /// @dev The greatest time of JavaScript's Date.
    uint64 private constant _UNTIL_MAX = 8.64e15;
    bytes32 private constant _ALL_SITES = 0;

    Change[] private _changes;
    mapping(address team => Team state) private _teams;
    mapping(uint256 grant => mapping(bytes32 node => bool isCovered)) private _sites;
    mapping(address founder => uint256 count) private _founded;

    /// @notice A team was created, or one of its members or keys has changed.
    /// @param team The account of the team
    /// @param account The member or key
    /// @param change abi.encode of the Change
    /// @param sequence Number of this change
    event TeamChanged(address indexed team, address indexed account, bytes change, uint64 sequence);

    /// @notice The role, sites, scopes or expiry of the sender do not allow this.
    /// @param team The team
    /// @param sender The sender
    error TeamRightMissing(address team, address sender);

    /// @notice The account is not in the state that the change needs, or a field is out of range.
    /// @param team The team
    /// @param account The member or key
    error TeamChangeInvalid(address team, address account);

    /// @notice Without an administrator, the names of the team would be lost.
    /// @param team The team
    error TeamNeedsAdministrator(address team);

    /// @notice A delegate would outlast the member who chose it, so a team has keys instead.
    error TeamHasNoDelegates();

    /// @notice Fixes the registry, for ever.
    /// @param registry_ The owners of names
    constructor(NameRegistry registry_) {
        registry = registry_;
    }

    /// @notice Creates a team whose administrator is the sender.
    /// @dev The address depends on the sender, so no reorganisation can give it to another founder.
    /// @param name The sender's name in the team
    /// @return team The account of the team
    function create(bytes calldata name) external returns (address team) {
        Labels.requireValid(name);
        team = address(new TeamAccount{salt: keccak256(abi.encode(msg.sender, ++_founded[msg.sender]))}());
        Change storage founding = _changes.push();
        (founding.team, founding.account, founding.role) = (team, msg.sender, Role.Administrator);
        founding.name = name;
        uint40 number = uint40(_changes.length);
        _teams[team].holders[msg.sender] = Holder(Role.Administrator, number, number, address(0));
        _teams[team].administrators = 1;
        _publish(founding);
    }

    /// @notice Changes a member or a key. Administrators can make every change. A publisher can add keys and revoke
    /// them. Every member can leave, and every key can revoke itself.
    /// @dev Commands take the domains of a wallet's teams for its own, so nobody is put into a team unasked.
    /// @param wanted Any kind but Founded
    /// @param consent A new member or key signs "INXT: join the team " and its address in lower case (EIP-191)
    function change(Change calldata wanted, bytes calldata consent) external {
        _require(wanted, wanted.name.length + wanted.sites.length + wanted.domains.length <= TEXT_LENGTH_MAX);
        _require(wanted, wanted.kind != Kind.Founded && wanted.untilAt <= _UNTIL_MAX);
        Team storage team = _teams[wanted.team];
        if (!_mayChange(team, wanted)) revert TeamRightMissing(wanted.team, msg.sender);
        if (wanted.kind == Kind.Joined || wanted.kind == Kind.KeyAdded) _requireConsent(wanted, consent);
        _changes.push(wanted);
        uint40 number = uint40(_changes.length);
        if (wanted.kind >= Kind.KeyAdded) _changeKey(team, wanted, number);
        else _changeMember(team, wanted, number);
        _publish(_changes[number - 1]);
    }

    /// @notice Reverts unless the account of a team may send a call for a sender.
    /// @param team The team
    /// @param sender A member or a key
    /// @param to The receiver of the call
    /// @param data The call
    function requireMay(address team, address sender, address to, bytes calldata data) external view {
        bytes4 selector = bytes4(data);
        bool isRecord = to == address(registry);
        bool delegates =
            selector == NameRecords.setContentDelegate.selector || selector == NameRecords.setZoneDelegate.selector;
        if (isRecord && delegates) revert TeamHasNoDelegates();
        if (_teams[team].holders[sender].role == Role.Administrator) return;
        uint32 scope = _MANAGE;
        if (isRecord && selector == NameRecords.setContenthash.selector) scope = _PUBLISH;
        else if (isRecord && selector == NameRecords.setZonehash.selector) scope = _DNS;
        else if (selector != NameResolver.setText.selector || to != address(registry.profiles())) {
            revert TeamRightMissing(team, sender);
        }
        if (!_may(_teams[team], sender, scope, bytes32(data[4:]))) revert TeamRightMissing(team, sender);
    }

    /// @notice Whether this contract has created an account.
    /// @param account Any address
    /// @return True for a team
    function isTeam(address account) external view returns (bool) {
        return _teams[account].administrators != 0;
    }

    /// @notice The changes of one team or of all teams, oldest first.
    /// @param team The team; the zero address for all
    /// @param skipped The page begins after this many changes
    /// @return count The number of changes that there are
    /// @return digest_ The digest of all teams
    /// @return page Up to 25 changes, each as abi.encode of the Change
    function changes(address team, uint256 skipped)
        external
        view
        returns (uint256 count, bytes32 digest_, bytes[] memory page)
    {
        uint40[] storage numbers = _teams[team].changes;
        count = team == address(0) ? _changes.length : numbers.length;
        digest_ = digest;
        uint256 left = count > skipped ? count - skipped : 0;
        page = new bytes[](left < _PAGE ? left : _PAGE);
        for (uint256 i = 0; i < page.length; ++i) {
            page[i] = abi.encode(_changes[team == address(0) ? skipped + i : numbers[skipped + i] - 1]);
        }
    }

    function _changeMember(Team storage team, Change calldata wanted, uint40 number) private {
        Holder storage member = team.holders[wanted.account];
        _require(wanted, member.sponsor == address(0) && (member.role == Role.None) == (wanted.kind == Kind.Joined));
        if (wanted.kind == Kind.Joined) {
            Labels.requireValid(wanted.name);
            member.since = number;
        }
        if (member.role == Role.Administrator) --team.administrators;
        if (wanted.kind == Kind.Removed) {
            member.role = Role.None;
        } else {
            _require(wanted, wanted.role != Role.None && wanted.role != Role.Key);
            (member.role, member.grant) = (wanted.role, number);
            _cover(number, wanted.sites);
        }
        if (member.role == Role.Administrator) ++team.administrators;
        if (team.administrators == 0) revert TeamNeedsAdministrator(wanted.team);
    }

    function _changeKey(Team storage team, Change calldata wanted, uint40 number) private {
        Holder storage key = team.holders[wanted.account];
        if (wanted.kind == Kind.KeyAdded) {
            _require(wanted, key.since == 0 && ++team.keys <= KEYS_MAX);
            Labels.requireValid(wanted.name);
            team.holders[wanted.account] = Holder(Role.Key, number, number, msg.sender);
            _cover(number, wanted.sites);
            return;
        }
        _require(wanted, _isLiveKey(team, key));
        if (wanted.kind == Kind.KeyRevoked) key.role = Role.None;
        else (key.sponsor, key.since) = (msg.sender, number);
    }

    function _cover(uint256 grant, bytes calldata sites) private {
        if (sites.length == 1 && sites[0] == "*") {
            _sites[grant][_ALL_SITES] = true;
            return;
        }
        uint256 start = 0;
        for (uint256 end = 1; end <= sites.length; ++end) {
            if (end != sites.length && sites[end] != " ") continue;
            _sites[grant][registry.nodeOf(string(sites[start:end]))] = true;
            start = end + 1;
        }
    }

    function _publish(Change storage newest) private {
        (newest.madeAt, newest.blockNumber, newest.by) = (uint40(block.timestamp), uint40(block.number), msg.sender);
        _teams[newest.team].changes.push(uint40(_changes.length));
        bytes memory encoded = abi.encode(newest);
        digest = sha256(bytes.concat(digest, encoded));
        emit TeamChanged(newest.team, newest.account, encoded, uint64(_changes.length));
    }

    /// @dev A publisher can name any site for a key, because each use checks the sponsor.
    function _mayChange(Team storage team, Change calldata wanted) private view returns (bool) {
        Role role = team.holders[msg.sender].role;
        if (role == Role.Administrator) return true;
        if (wanted.kind == Kind.KeyAdded) return role == Role.Publisher;
        if (wanted.kind == Kind.Removed) return wanted.account == msg.sender;
        bool isOwn = wanted.account == msg.sender || team.holders[wanted.account].sponsor == msg.sender;
        return wanted.kind == Kind.KeyRevoked && isOwn;
    }

    function _may(Team storage team, address account, uint32 scope, bytes32 node) private view returns (bool) {
        Holder storage holder = team.holders[account];
        if (_isLiveKey(team, holder)) {
            Change storage grant = _changes[holder.grant - 1];
            if (grant.untilAt != 0 && block.timestamp * 1000 >= grant.untilAt) return false;
            if (grant.scopes & scope == 0 || !_covers(holder, node)) return false;
            holder = team.holders[holder.sponsor];
        }
        return holder.role == Role.Administrator || (holder.role == Role.Publisher && _covers(holder, node));
    }

    /// @dev A key ends with the removal of its sponsor, and stays so if that member joins again.
    function _isLiveKey(Team storage team, Holder storage key) private view returns (bool) {
        if (key.role != Role.Key) return false;
        Holder storage sponsor = team.holders[key.sponsor];
        return sponsor.role != Role.None && sponsor.since < key.since;
    }

    function _covers(Holder storage holder, bytes32 node) private view returns (bool) {
        return _sites[holder.grant][_ALL_SITES] || _sites[holder.grant][node];
    }

    function _requireConsent(Change calldata wanted, bytes calldata consent) private pure {
        bytes memory text = bytes.concat("INXT: join the team ", bytes(Strings.toHexString(wanted.team)));
        _require(wanted, ECDSA.recover(MessageHashUtils.toEthSignedMessageHash(text), consent) == wanted.account);
    }

    function _require(Change calldata wanted, bool isValid) private pure {
        if (!isValid) revert TeamChangeInvalid(wanted.team, wanted.account);
    }
}
