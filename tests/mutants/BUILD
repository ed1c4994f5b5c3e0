load(":mutant.bzl", "SIMULATOR", "mutants")

# Each mutant, under the test that must catch it and the file that it changes.
# See README.md.
mutants(
    name = "mutants",
    caught_by = {
        SIMULATOR: {
            "//engine/agent:client_gate.cc": [
                "first_caller_is_ignored",
                "silent_waiter_stays",
            ],
            "//engine/agent:custodian.cc": [
                "all_callers_share_alike",
                "binding_ends_with_the_session",
                "closed_connection_taken_for_death",
                "death_waits_for_the_promise",
            ],
            "//engine/agent:custody.cc": [
                "check_promises_too_much",
                "embedder_promised_too_little",
                "revocation_ignores_the_promise",
            ],
            "//engine/agent:holder_requests.cc": ["write_numbers_ignored"],
            "//engine/agent:member_leave.cc": [
                "leave_does_not_wait",
                "leave_drops_queued_revocations",
                "leave_ignores_the_embedder",
            ],
            "//engine/agent:ownership.cc": ["job_released_by_another_client"],
            "//engine/agent:renewals.cc": ["open_connection_taken_for_life"],
            "//engine/agent:shared_leases.cc": [
                "detached_lock_loses_its_binding",
                "moved_lease_is_not_listed",
            ],
            "//engine/agent:stake.cc": ["full_agent_closes_a_holder"],
            "//engine/agent:waits.cc": [
                "closed_connection_loses_its_place",
                "dead_client_keeps_background_waits",
                "waiters_shut_out_their_holder",
            ],
            "//engine/birth:majority_watch.cc": ["lost_majority_not_reported"],
            "//engine/birth:witness.cc": ["unsaved_promise_witnessed"],
            "//engine/client:client_session.cc": [
                "belief_from_the_arrival_of_the_answer",
                "keep_alive_comes_late",
                "lease_earned_by_a_later_keep_alive",
                "opening_counts_from_its_last_sending",
            ],
            "//engine/client:held_grants.cc": [
                "loss_sent_as_a_release",
                "move_reported_as_revocation",
                "portable_grant_released_by_its_node",
            ],
            "//engine/client:lease_validity.cc": [
                "belief_for_the_whole_ttl",
                "promise_for_the_whole_lease",
            ],
            "//engine/client:lock_requests.cc": [
                "lease_from_the_arrival_of_the_grant",
                "release_before_belief_ends",
                "wait_ends_early",
            ],
            "//engine/client:outstanding_requests.cc": [
                "abandoned_request_not_withdrawn",
                "renewal_counts_from_its_last_sending",
                "waiter_is_not_answered",
            ],
            "//engine/client:unanswered.cc": [
                "unanswered_wait_times_out",
                "unknown_answered_once_more",
            ],
            "//engine/consensus:consensus.cc": [
                "snapshot_with_a_later_configuration",
                "snapshot_without_configuration",
                "vote_forgotten_by_restart",
            ],
            "//engine/consensus:consensus_follower.cc": [
                "accepts_its_whole_log",
                "anchor_left_behind_by_appends",
                "anchor_left_behind_by_snapshots",
                "append_accepted_before_its_save",
                "append_cuts_off_what_agrees",
                "clock_merged_over_truncations",
                "commit_beyond_what_was_proven",
                "late_save_vouches_for_replaced_entries",
                "snapshot_leaves_old_entries_on_the_disk",
            ],
            "//engine/consensus:consensus_leader.cc": [
                "change_of_voters_before_the_term_has_committed",
                "change_of_voters_in_one_step",
                "commit_without_the_outgoing_voters",
                "leader_counts_what_it_has_not_saved",
                "leader_stamps_its_own_clock",
                "old_term_committed_by_counting",
                "read_before_the_term_has_committed",
                "read_without_asking_the_others",
            ],
            "//engine/consensus:consensus_leaving.cc": ["permission_to_go_when_the_removal_is_appended"],
            "//engine/consensus:consensus_votes.cc": [
                "election_without_the_outgoing_voters",
                "pre_vote_counts_as_a_vote",
                "vote_cleared_by_stepping_down",
                "vote_for_a_shorter_log",
                "vote_sent_before_its_save",
            ],
            "//engine/consensus:voters.cc": [
                "application_votes_beside_agents",
                "diskless_member_votes_among_disks",
                "preference_is_ignored",
                "replica_with_a_log_votes",
            ],
            "//engine/core:node_core.cc": ["moved_voter_sought_where_it_was"],
            "//engine/core:replica.cc": [
                "history_goes_on_over_a_snapshot",
                "snapshot_without_its_table",
            ],
            "//engine/core:sender.cc": ["any_save_frees_every_promise"],
            "//engine/core:voter_health.cc": ["dead_voter_keeps_its_vote"],
            "//engine/holder:agent_chooser.cc": ["silent_connection_kept"],
            "//engine/holder:lease_holder.cc": [
                "doubt_answered_as_refusal",
                "given_up_acquire_not_cancelled",
                "immovable_release_is_not_counted_out",
                "own_call_is_not_counted_out",
                "retry_draws_a_new_key",
            ],
            "//engine/holder:lease_holder_leases.cc": ["holder_releases_when_told"],
            "//engine/jobs:job_tenure.cc": ["job_moves_beside_its_leftovers"],
            "//engine/jobs:tick_ledger.cc": [
                "added_job_catches_up",
                "hung_run_hides_its_ticks",
                "missed_tick_leaves_no_trace",
                "new_job_hides_its_first_ticks",
                "scheduler_records_no_tick",
                "successor_counts_a_run_as_dropped",
                "successor_forgets_a_recorded_tick",
            ],
            "//engine/jobs:run_lifecycle.cc": [
                "background_work_overlaps_the_next_run",
                "end_of_leftovers_not_reported",
                "ended_run_gets_no_sigkill",
                "failed_run_loses_its_leftovers",
                "killed_run_leaves_leftovers",
                "run_outlives_its_runner",
                "stopped_run_gets_only_the_grace",
            ],
            "//engine/jobs:schedule_clock.cc": [
                "latest_voter_sets_the_time",
                "wrong_clock_runs_a_future_tick",
            ],
            "//engine/jobs:status_keeper.cc": ["resume_runs_retired_ticks"],
            "//engine/lifecycle:departure.cc": [
                "last_leavers_wait_for_somebody_to_stay",
                "last_voter_leaves_at_its_timeout",
                "leaver_goes_when_its_removal_is_appended",
            ],
            "//engine/lifecycle:metadata.cc": [
                "identity_saved_without_its_cluster",
                "quarantine_of_what_is_remembered",
                "recovery_gets_a_head_start",
            ],
            "//engine/lifecycle:token_clock.cc": ["recovery_below_unheard_tokens"],
            "//engine/locks:lock_table_shared.cc": ["departure_from_a_shared_lease_not_told"],
            "//engine/lifecycle:value_restore.cc": [
                "only_recovery_keeps_values",
                "recovery_drops_the_values",
                "untaken_values_are_dropped",
            ],
            "//engine/lifecycle:restored_jobs.cc": ["restore_repeats_ticks"],
            "//engine/locks:lock.cc": [
                "bytes_of_waiters_not_given_back",
                "last_come_first_served",
                "one_ready_key_is_enough",
                "renewal_shortens_the_lease",
                "retry_is_a_new_attempt",
            ],
            "//engine/locks:lock_history.cc": ["forgotten_event_not_missed"],
            "//engine/locks:lock_table.cc": [
                "grant_repeated_without_its_value",
                "late_write_wins",
                "lock_expired_unconditionally",
                "release_forgets_the_waiters",
                "release_without_token",
                "repeated_grant_looks_new",
                "retry_queues_again",
                "revoked_lock_is_passed_on_at_once",
                "revoked_lock_is_renewed",
                "session_expired_unconditionally",
                "waiter_outlives_its_session",
                "withdrawal_leaves_what_was_granted",
            ],
            "//engine/locks:lock_table_claims.cc": [
                "delayed_lock_counts_as_uncontended",
                "token_from_a_counter_in_the_lock",
                "waiter_does_not_recall",
            ],
            "//engine/locks:lock_table_decoder.cc": ["tokens_not_in_the_snapshot"],
            "//engine/locks:lock_table_encoding.cc": [
                "revocation_not_in_the_snapshot",
                "terms_not_in_the_snapshot",
                "values_not_in_the_snapshot",
                "waiters_not_in_the_snapshot",
            ],
            "//engine/locks:lock_table_portable.cc": [
                "grant_moved_by_any_holder",
                "passed_lock_keeps_its_holder",
            ],
            "//engine/locks:sessions.cc": [
                "grace_shortens_the_session",
                "keep_alive_renews_whatever_its_number",
                "rest_of_an_ended_session_waits",
            ],
            "//engine/locks:token_counter.cc": ["tokens_reach_the_floor"],
            "//engine/membership:member_list.cc": ["stale_alive_resurrects"],
            "//engine/membership:membership.cc": [
                "helper_answers_by_itself",
                "nobody_looks_for_the_failed",
            ],
            "//engine/membership:membership_beliefs.cc": [
                "denial_of_the_own_incarnation_alone",
                "denial_with_the_same_incarnation",
            ],
            "//engine/node:node.cc": [
                "goodbye_before_it_is_saved",
                "session_announced_with_answers_alone",
                "sessions_numbered_again_after_a_restart",
            ],
            "//engine/node:node_events.cc": [
                "new_id_without_its_mark",
                "same_name_after_starting_over",
            ],
            "//engine/requests:request_router.cc": [
                "promise_longer_than_is_remembered",
                "revocation_waits_for_the_lease",
                "validity_beyond_the_limit",
                "writes_of_two_holders_compared",
            ],
            "//engine/requests:table_orders.cc": ["raise_confirmed_before_its_commit"],
            "//engine/wire:client_codec.cc": ["token_cut_on_the_wire"],
            "//engine/wire:codec.cc": ["checksum_not_compared"],
            "//engine/wire:consensus_codec.cc": ["time_cut_on_the_wire"],
            "//engine/lifecycle:stored_log.cc": ["start_discards_a_given_up_log"],
            "//engine/birth:merge.cc": ["sole_voters_ranked_by_id"],
            "//engine/lifecycle:split_resolver.cc": ["stored_log_left_for_a_newcomer"],
        },
        "//tests/engine/birth:birth_test": {
            "//engine/birth:birth.cc": [
                "birth_below_remembered_tokens",
                "birth_by_majority",
                "birth_with_another_list",
                "birth_without_all_founders",
                "guest_accepts_two",
                "loss_outvoted",
                "quarantine_by_the_inviters_sessions",
            ],
        },
        "//tests/engine/birth:loss_proof_test": {
            "//engine/birth:loss_proof.cc": [
                "loss_by_a_minority",
                "loss_by_an_old_configuration",
                "loss_by_the_forgetful",
            ],
        },
        "//tests/engine/birth:merge_test": {
            "//engine/birth:merge.cc": ["larger_gives_way"],
            "//engine/locks:succession.cc": ["end_without_comparing_numbers"],
        },
        "//tests/engine/birth:survivors_test": {
            "//engine/birth:survivors.cc": ["founded_before_most_gave_up"],
        },
        "//tests/engine/client:belief_test": {
            "//engine/client:client.cc": ["each_lost_lock_released_by_itself"],
            "//engine/client:client_session.cc": ["session_closed_before_all_are_told"],
            "//engine/client:held_grants.cc": ["all_locks_lost_in_one_step"],
            "//engine/client:lock_requests.cc": [
                "late_renewal_not_told",
                "refusal_gives_the_lock_back",
            ],
        },
        "//tests/engine/client:client_requests_test": {
            "//engine/client:client.cc": ["release_refused_for_what_is_open"],
            "//engine/client:outstanding_requests.cc": ["withdrawal_waits_for_itself"],
            "//engine/client:retry_window.cc": ["all_sent_again_at_once"],
        },
        "//tests/engine/client:portable_client_test": {
            "//engine/client:client.cc": ["releases_elsewhere_without_bound"],
            "//engine/client:held_grants.cc": ["lent_lock_given_back"],
            "//engine/client:lock_requests.cc": ["refused_renewal_keeps_the_lock"],
            "//engine/client:unanswered.cc": [
                "held_answered_while_queued",
                "withdrawal_ends_with_its_session",
            ],
        },
        "//tests/engine/consensus:change_test": {
            "//engine/consensus:replicator.cc": [
                "ended_learner_is_given_a_vote",
                "late_answers_measured_by_later_rounds",
            ],
        },
        "//tests/engine/consensus:election_test": {
            "//engine/consensus:consensus.cc": [
                "election_timeout_is_fixed",
                "stands_again_before_its_vote_is_saved",
            ],
            "//engine/consensus:consensus_votes.cc": ["late_votes_are_dropped"],
        },
        "//tests/engine/consensus:progress_test": {
            "//engine/consensus:progress.cc": ["quorum_check_is_fixed"],
        },
        "//tests/engine/consensus:replication_test": {
            "//engine/consensus:consensus_follower.cc": [
                "entries_accepted_in_a_term_that_is_not_saved",
                "second_leader_of_a_term_followed",
                "slow_disk_taken_for_silence",
            ],
            "//engine/consensus:progress.cc": [
                "long_link_taken_for_a_slow_one",
                "window_as_large_on_slow_links",
                "window_follows_the_disk",
            ],
            "//engine/consensus:replicator.cc": [
                "first_entry_comes_alone",
                "last_heartbeat_measures_the_link",
            ],
        },
        "//tests/engine/consensus:snapshot_test": {
            "//engine/consensus:consensus.cc": [
                "chunks_forgotten_by_restart",
                "log_cut_while_a_snapshot_is_sent",
                "replaced_entries_come_back_from_the_disk",
            ],
            "//engine/consensus:replicator.cc": ["copies_of_a_chunk_bring_copies"],
        },
        "//tests/engine/locks:fair_claims_test": {
            "//engine/locks:holders.cc": [
                "first_holder_fixes_the_size",
                "other_permits_beside_the_holders",
            ],
            "//engine/locks:lock.cc": [
                "null_holder_hides_the_cache",
                "null_holder_passes_the_queue",
            ],
            "//engine/locks:lock_table_claims.cc": ["retake_waits_for_a_delay"],
            "//engine/locks:lock_table_encoding.cc": ["resizing_not_in_the_snapshot"],
        },
        "//tests/engine/locks:holding_test": {
            "//engine/locks:deadlock.cc": [
                "deadlock_through_the_queue_missed",
                "deadlock_where_there_is_none",
            ],
            "//engine/locks:holders.cc": ["own_lock_is_in_the_way"],
            "//engine/locks:lock.cc": ["writer_to_be_waits_behind_others"],
            "//engine/locks:lock_table_claims.cc": [
                "anothers_lock_is_not_in_the_way",
                "wait_outlives_what_its_caller_holds",
            ],
            "//engine/locks:lock_table_encoding.cc": ["holding_not_in_the_snapshot"],
        },
        "//tests/engine/locks:lock_table_test": {
            "//engine/locks:lock.cc": ["new_locks_lengthen_a_slice"],
        },
        "//tests/engine/locks:portable_test": {
            "//engine/locks:lock.cc": ["late_move_reorders_writes"],
            "//engine/locks:lock_table.cc": [
                "withdrawal_closes_the_former_session",
                "write_overtaken_by_a_move_acknowledged",
            ],
        },
        "//tests/engine/locks:sharing_test": {
            "//engine/locks:holders.cc": [
                "demand_of_a_former_holder_counts",
                "permits_of_the_first_alone_count",
            ],
            "//engine/locks:lock.cc": [
                "other_number_of_permits_taken",
                "reader_passes_a_writer",
            ],
            "//engine/locks:lock_table.cc": [
                "only_the_first_holder_is_told",
                "withdrawn_writer_stays_in_the_way",
            ],
            "//engine/locks:lock_table_claims.cc": ["all_readers_in_one_entry"],
            "//engine/types:demand.cc": ["writer_beside_readers"],
        },
        "//tests/engine/locks:terms_test": {
            "//engine/locks:deadlock.cc": ["deadlock_through_a_kept_key_missed"],
            "//engine/locks:lock_table.cc": [
                "only_the_first_key_renewed",
                "plain_write_ends_staying",
                "reader_writes_the_value",
            ],
            "//engine/locks:lock_table_claims.cc": [
                "kept_key_is_given_to_a_newcomer",
                "no_delay_after_the_session",
                "other_queues_not_served",
                "waiting_keys_not_counted",
            ],
        },
        "//tests/engine/membership:membership_test": {
            "//engine/membership:membership.cc": [
                "full_list_is_not_readable",
                "stall_makes_members_forgotten",
            ],
            "//engine/membership:membership_beliefs.cc": ["refuted_member_accused_again"],
            "//engine/membership:membership_probing.cc": ["suspect_is_not_challenged"],
        },
        "//tests/sim/explore:durable_rules_test": {
            "//engine/birth:decision.cc": [
                "blank_founders_ignore_await_init",
                "founders_ignore_an_earlier_cluster",
            ],
            "//engine/lifecycle:cluster_stake.cc": ["locks_protect_nothing"],
        },
        "//tests/sim/run:disasters_test": {
            "//engine/lifecycle:clone_guard.cc": ["clone_replaces_its_original"],
            "//engine/lifecycle:cluster_stake.cc": ["stored_values_protect_nothing"],
            "//engine/lifecycle:return_check.cc": ["returning_leader_serves_at_once"],
            "//engine/lifecycle:successor_claims.cc": [
                "recovered_clone_is_believed",
                "successor_is_not_recognized",
            ],
            "//engine/requests:request_router.cc": ["resumed_log_keeps_its_tokens"],
        },
        "//tests/engine/node:continuity_test": {
            "//engine/lifecycle:clone_guard.cc": ["sole_voter_believes_a_late_objection"],
            "//engine/lifecycle:split_resolver.cc": ["voter_leaves_its_values_behind"],
        },
        "//tests/engine/node:metadata_test": {
            "//engine/lifecycle:metadata.cc": ["restarts_multiply_the_token_lead"],
        },
        "//tests/engine/node:split_resolver_test": {
            "//engine/lifecycle:cluster_stake.cc": ["merge_puts_tokens_ahead"],
        },
        "//tests/engine/node:refused_leave_test": {
            "//engine/lifecycle:departure.cc": [
                "absent_member_is_left_behind",
                "absent_member_unknown_to_the_successor",
                "late_intent_ends_the_cluster",
            ],
            "//engine/node:node.cc": [
                "metadata_keeps_a_forgotten_member",
                "refusal_applies_to_a_later_member",
            ],
            "//engine/node:node_events.cc": ["refusal_outlasts_a_message"],
            "//engine/requests:request_router.cc": ["failed_stranger_cannot_be_kicked"],
            "//engine/requests:roll_call.cc": ["stopping_voter_answers_a_roll_call"],
            "//engine/lifecycle:vote_need.cc": ["outdated_voters_prove_a_loss"],
        },
        "//tests/engine/node:replica_test": {
            "//engine/core:replica.cc": ["stale_table_installed"],
        },
        "//tests/engine/node:loss_recovery_test": {
            "//engine/lifecycle:loss_recovery.cc": ["lagging_voter_gives_up"],
        },
        "//tests/engine/node:salvage_test": {
            "//engine/locks:restore_progress.cc": ["salvage_enters_an_open_table"],
            "//engine/lifecycle:bootstrap.cc": ["backup_proves_a_loss"],
            "//engine/birth:source_choice.cc": [
                "erased_value_returns",
                "stale_founder_restores_first",
            ],
            "//engine/lifecycle:salvage.cc": ["older_values_stay_pending"],
            "//engine/lifecycle:value_restore.cc": [
                "lost_cluster_restores_first",
                "recovery_ignores_the_end_of_the_log",
            ],
        },
        "//tests/engine/node:value_restore_test": {
            "//engine/lifecycle:value_restore.cc": ["values_kept_only_in_memory"],
        },
        "//tests/engine/node:awaited_order_test": {
            "//engine/birth:source_choice.cc": ["different_backups_bootstrap"],
            "//engine/lifecycle:bootstrap.cc": ["proof_replaces_a_durable_cluster"],
            "//engine/lifecycle:mandate.cc": ["sole_founders_bootstrap_apart"],
            "//engine/lifecycle:restore_hold.cc": ["table_opens_without_its_source"],
        },
        "//tests/engine/node:successor_test": {
            "//engine/birth:birth.cc": ["survivor_ignored_by_empty_founders"],
            "//engine/lifecycle:bootstrap.cc": ["proof_without_its_quarantine"],
            "//engine/lifecycle:metadata.cc": ["backup_without_its_lead"],
            "//engine/locks:restore_progress.cc": ["table_opens_during_a_restore"],
        },
        "//tests/engine/node:births_test": {
            "//engine/birth:birth.cc": ["quarantine_by_minority"],
            "//engine/client:client_session.cc": ["session_without_its_token_floor"],
            "//engine/locks:lock_table.cc": ["no_quarantine"],
            "//engine/lifecycle:bootstrap.cc": [
                "birth_never_given_up",
                "end_of_another_cluster_believed",
                "memory_does_not_bar",
                "missed_birth_waited_for",
                "quarantine_taken_for_silence",
                "recovery_beside_another",
                "recovery_without_quarantine",
                "repeated_order_begins_again",
                "uncommitted_cluster_kept_by_joiners",
            ],
            "//engine/lifecycle:departure.cc": ["bound_founder_leaves_at_once"],
            "//engine/lifecycle:loss_recovery.cc": [
                "hopeless_by_old_votes",
                "loss_known_by_its_own_memory_alone",
            ],
            "//engine/lifecycle:metadata.cc": [
                "former_votes_without_their_tokens",
                "good_end_forgets_the_quarantine",
                "later_votes_forgotten",
                "left_for_ever_in_the_memory",
                "members_deny_their_former_votes",
                "memory_after_the_promise",
                "restarts_raise_the_tokens",
                "tokens_of_the_second_cluster_kept_back",
                "vote_got_before_its_id_is_remembered",
                "votes_remembered_too_late",
            ],
            "//engine/node:node_events.cc": ["neighbour_taken_for_a_lost_log"],
            "//engine/requests:request_router.cc": [
                "commands_before_the_first_commit",
                "commands_before_the_terms_first_commit",
                "session_longer_than_is_remembered",
            ],
            "//engine/types:memory.cc": [
                "birth_vote_comes_back_from_the_disk",
                "birth_votes_forgotten",
                "votes_come_back_from_the_disk",
            ],
        },
        "//tests/engine/types:memory_test": {
            "//engine/types:memory.cc": [
                "past_clusters_forgotten",
                "persons_word_forgotten",
            ],
        },
        "//tests/engine/consensus:loss_detector_test": {
            "//engine/consensus:loss_detector.cc": ["packet_loss_is_not_detected"],
        },
        "//tests/engine/consensus:log_test": {
            "//engine/consensus:log.cc": ["truncated_configuration_stays"],
        },
        "//tests/engine/client:client_test": {
            "//engine/client:client.cc": ["locks_taken_into_the_next_session"],
        },
        "//tests/engine/client:session_changes_test": {
            "//engine/client:held_grants.cc": ["expired_lent_lock_closed"],
            "//engine/client:client.cc": ["forgotten_request_frees_lent_locks"],
        },
        "//tests/engine/node:cluster_name_test": {
            "//engine/core:admission.cc": ["other_name_admitted"],
        },
        "//tests/engine/node:leave_test": {
            "//engine/consensus:consensus_leaving.cc": ["only_whom_the_leader_knows_is_asked"],
            "//engine/lifecycle:departure.cc": [
                "leader_leaves_nobody_by_hearsay",
                "leader_pauses_without_an_heir",
            ],
            "//engine/node:node.cc": ["pause_gives_up_the_vote"],
            "//engine/node:node_events.cc": [
                "answering_voter_not_proven",
                "cut_off_member_taken_for_dead",
                "permission_outlives_an_arrival",
            ],
            "//engine/core:leader_duties.cc": ["successor_unaware_of_a_new_member"],
        },
        "//tests/engine/node:loopback_test": {
            "//engine/membership:membership_beliefs.cc": ["rumour_names_loopback"],
        },
        "//tests/engine/node:majority_test": {
            "//engine/birth:majority_watch.cc": ["silent_voters_not_asked"],
        },
        "//tests/engine/node:merge_test": {
            "//engine/node:node.cc": ["leaver_waits_for_a_cluster_that_is_over"],
            "//engine/core:replica.cc": ["half_read_snapshot_outlives_its_cluster"],
            "//engine/lifecycle:split_resolver.cc": [
                "end_told_by_a_stranger",
                "leader_goes_first",
                "leader_silence_not_awaited",
            ],
        },
        "//tests/engine/node:node_test": {
            "//engine/consensus:consensus.cc": ["leads_on_without_its_disk"],
            "//engine/locks:lock_table.cc": ["freed_locks_are_no_work"],
            "//engine/core:leader_duties.cc": [
                "lost_expiry_awaited",
                "thousand_expiries_in_one_entry",
            ],
            "//engine/node:node.cc": [
                "answers_before_what_is_due",
                "granted_before_the_loss_is_told",
                "long_log_applied_at_once",
            ],
            "//engine/core:node_core.cc": ["only_the_log_names_the_leader"],
            "//engine/requests:request_router.cc": ["all_is_asked_of_a_guess"],
            "//engine/core:voter_health.cc": [
                "hung_disk_is_given_a_vote",
                "hung_disk_keeps_its_vote",
            ],
        },
        "//tests/engine/node:old_state_test": {
            "//engine/birth:witness.cc": ["copy_judged_by_its_starts_alone"],
            "//engine/consensus:consensus_follower.cc": ["lost_writes_not_noticed"],
            "//engine/node:node.cc": ["witness_forgets_at_a_restart"],
            "//engine/node:node_events.cc": [
                "backup_speaks_for_its_id",
                "copy_votes_before_it_has_asked",
                "former_clone_vouches_for_a_clone",
                "starts_over_instead_of_leaving",
            ],
            "//engine/core:voter_health.cc": ["disk_voter_replaced_soon"],
        },
        "//tests/engine/node:quiet_test": {
            "//engine/consensus:replicator.cc": [
                "deferred_entries_compacted",
                "rarely_asked_learner_counts_as_silent",
            ],
            "//engine/core:admission.cc": ["unreachable_follower_counts_as_healthy"],
            "//engine/core:steady_state.cc": ["committed_entries_wait_for_a_message"],
        },
        "//tests/engine/node:orders_test": {
            "//engine/consensus:consensus_transfer.cc": ["leader_proposes_after_handing_over"],
            "//engine/requests:admin_requests.cc": ["kicked_members_locks_are_free_at_once"],
            "//engine/requests:request_router.cc": ["kicked_member_is_kept_alive"],
            "//engine/core:voter_health.cc": ["kicked_member_votes_again"],
        },
        "//tests/engine/node:old_log_test": {
            "//engine/requests:request_router.cc": ["feature_used_before_it_is_enabled"],
        },
        "//tests/engine/node:ranking_test": {
            "//engine/core:sender.cc": ["entries_sent_without_their_features"],
            "//engine/core:voter_health.cc": ["vote_won_back_at_once"],
            "//engine/core:upgrade.cc": ["feature_enabled_by_the_leader_alone"],
        },
        "//tests/engine/node:start_over_test": {
            "//engine/node:node_events.cc": ["promise_under_the_next_id"],
        },
        "//tests/engine/node:strangers_test": {
            "//engine/core:admission.cc": [
                "list_in_a_datagram_answered",
                "member_takes_any_name",
            ],
            "//engine/node:node_events.cc": ["tokens_from_a_stranger"],
            "//engine/lifecycle:split_resolver.cc": ["cluster_given_up_for_a_stranger"],
            "//engine/core:voter_health.cc": ["learners_by_id"],
        },
        "//tests/engine/node:upgrade_test": {
            "//engine/core:upgrade.cc": ["rollback_counts_as_waiting"],
        },
        "//tests/engine/node:watch_test": {
            "//engine/locks:lock_history.cc": ["cursor_of_another_cluster_taken"],
            "//engine/requests:request_router.cc": ["values_overflow_the_frame"],
            "//engine/requests:watches.cc": [
                "prefix_misses_its_own_key",
                "waiting_watch_overrun_unseen",
            ],
        },
        "//tests/engine/storage:journal_test": {
            "//engine/storage:journal.cc": [
                "damaged_beginning_means_nothing",
                "damaged_promise_taken_for_a_torn_tail",
                "half_a_copy_taken_for_a_torn_tail",
                "record_in_a_payload_believed",
                "record_that_follows_no_other_believed",
                "successor_misses_what_was_saved_meanwhile",
            ],
        },
        "//tests/engine/storage:memory_file_test": {
            "//engine/storage:memory_file.cc": ["memory_of_another_cluster_taken"],
        },
        "//tests/io/api:ownership_test": {
            "//engine/agent:renewals.cc": ["waiters_renewed_too_late"],
        },
        "//tests/io/api:terms_test": {
            "//io/service:lock_cache.cc": [
                "cache_exceeds_its_tokens",
                "cache_serves_after_its_lease",
            ],
        },
        "//tests/io/discovery:endpoints_test": {
            "//io/discovery:endpoints.cc": ["loopback_advertised"],
        },
        "//tests/io/discovery:local_network_test": {
            "//io/discovery:local_network.cc": ["every_address_taken_for_its_own"],
        },
        "//tests/io/discovery:seed_resolver_test": {
            "//io/discovery:resolver.cc": ["first_address_of_a_name_only"],
            "//io/discovery:seed_resolver.cc": [
                "failed_lookup_forgets_the_addresses",
                "names_resolved_once",
            ],
        },
        "//tests/io/discovery:seeds_test": {
            "//io/discovery:seeds.cc": ["own_address_stands_for_its_whole_name"],
        },
        "//tests/io/disk:journal_dir_test": {
            "//io/disk:journal_dir.cc": [
                "child_loses_a_file_of_the_program",
                "emptied_journal_means_nothing",
                "failed_file_written_on",
                "files_of_a_person_removed",
                "next_file_without_a_mark",
                "old_journal_removed_first",
                "oldest_journal_put_aside_last",
            ],
        },
        "//tests/io/disk:journal_disk_test": {
            "//io/disk:journal_dir.cc": [
                "failed_sync_ignored",
                "record_written_before_its_room",
                "successor_named_before_it_is_synced",
            ],
        },
        "//tests/io/disk:kept_memory_test": {
            "//io/disk:kept_memory.cc": [
                "damaged_log_proves_its_votes_ended",
                "old_log_looks_new",
                "start_counted_by_the_memory_alone",
            ],
            "//engine/lifecycle:stored_log.cc": ["leaver_comes_back_with_its_log"],
        },
        "//tests/io/disk:save_queue_test": {
            "//io/disk:save_queue.cc": ["later_saves_overtake_a_memory"],
        },
        "//tests/io/disk:save_writer_test": {
            "//io/disk:save_writer.cc": ["failed_write_counts_as_saved"],
        },
        "//tests/io/disk:state_dir_test": {
            "//io/disk:state_dir.cc": [
                "memory_named_before_its_bytes",
                "memory_written_in_place",
                "start_not_counted",
            ],
            "//io/os:directory_lock.cc": [
                "children_inherit_the_lock",
                "directory_locked_by_a_file_alone",
            ],
        },
        "//tests/io/judge:io_judge_test": {
            "//engine/agent:member_leave.cc": ["shutdown_frees_the_embedders_locks"],
            "//engine/agent:waits.cc": ["unread_grant_renewed"],
            "//io/api:async_coordinator.cc": [
                "child_stops_its_parent",
                "granted_after_the_stop",
                "stopped_call_waits_on",
            ],
            "//io/api:held_lock.cc": [
                "assignment_keeps_the_old_lock",
                "child_believes",
                "detached_holder_not_told",
                "release_by_destructor_not_sent",
                "release_does_not_trip",
            ],
            "//io/service:grant.cc": [
                "holder_called_after_it_gave_up",
                "suspicion_does_not_trip",
            ],
            "//io/service:grant_table.cc": [
                "claim_without_proof",
                "session_end_not_told_to_grants",
            ],
            "//io/service:lock_cache.cc": [
                "cache_serves_after_a_recall",
                "cache_serves_two_at_once",
                "recall_ends_the_use",
            ],
            "//io/service:lock_service.cc": [
                "belief_outlives_the_engines",
                "released_by_another_and_not_told",
                "renewal_not_told_to_the_grant",
                "revocation_without_its_words",
                "stop_does_not_end_belief",
                "stop_leaves_acquires_unanswered",
            ],
        },
        "//tests/io/local:access_test": {
            "//engine/agent:access.cc": ["only_the_first_key_needs_a_rule"],
            "//engine/agent:grant_keeper.cc": ["give_back_told_as_release"],
            "//engine/agent:ownership.cc": ["token_is_proof_for_anybody"],
        },
        "//tests/io/net:peer_watch_test": {
            "//io/net:peer_watch.cc": ["unreachable_peer_told_once"],
        },
        "//tests/io/net:reachability_test": {
            "//io/net:reachability.cc": ["datagrams_excuse_blocked_streams"],
        },
        "//tests/io/net:secure_transport_test": {
            "//io/net:link.cc": ["datagrams_under_a_forgotten_key"],
            "//io/net:transport.cc": [
                "relay_speaks_for_the_signer",
                "revoked_member_sends_datagrams",
            ],
            "//io/secure:secure_stream.cc": ["removed_key_keeps_its_streams"],
        },
        "//tests/io/net:transport_test": {
            "//io/net:link.cc": [
                "link_that_never_idles_out",
                "stuck_stream_kept",
            ],
            "//io/net:transport.cc": ["unfinished_input_uncounted"],
        },
        "//tests/io/recipes:cron_schedule_test": {
            "//engine/jobs:cron_schedule.cc": ["tick_repeated_in_autumn"],
            "//engine/jobs:tick_plan.cc": ["changed_schedule_catches_up"],
            "//io/recipes:cron_schedule.cc": ["tick_runs_unrecorded"],
        },
        "//tests/io/recipes:fence_guard_test": {
            "//io/recipes:fence_guard.cc": [
                "fence_without_its_directory",
                "lost_fence_stays_empty",
            ],
        },
        "//tests/io/record:replay_test": {
            "//io/record:replay.cc": [
                "checkpoint_of_other_steps",
                "replay_compares_nothing",
            ],
            "//io/record:ring.cc": ["record_grows_for_ever"],
            "//io/record:step_recorder.cc": ["failed_check_loses_its_step"],
        },
        "//tests/io/secure:certificates_test": {
            "//io/secure:certificates.cc": [
                "certificate_for_every_purpose",
                "revoked_authority_counts",
            ],
            "//io/secure:secure_stream.cc": [
                "client_joins_as_a_member",
                "stream_outlives_its_certificate",
            ],
        },
        "//tests/io/secure:handshakes_test": {
            "//io/secure:handshakes.cc": [
                "all_handshakes_in_one_turn",
                "flood_takes_all_places",
                "flood_takes_all_turns",
                "handshake_outlives_a_revocation",
            ],
        },
        "//tests/io/secure:key_ring_test": {
            "//io/secure:key_ring.cc": ["key_that_everybody_may_read"],
        },
        "//tests/io/secure:sealed_datagrams_test": {
            "//io/secure:sealed_datagrams.cc": [
                "datagram_taken_twice",
                "refused_datagram_counts",
            ],
        },
        "//tests/io/secure:secure_stream_test": {
            "//io/secure:secure_stream.cc": [
                "certificate_taken_for_the_key",
                "one_key_for_a_long_stream",
            ],
        },
        "//tests/io/thin:agent_driver_test": {
            "//engine/agent:member_leave.cc": ["restart_ends_portable_locks"],
            "//io/local:access_rules.cc": ["holder_without_its_secret"],
        },
        "//tests/scenarios:scenario_test": {
            "//engine/core:leader_duties.cc": ["expiries_wait_as_long_as_the_pause"],
            "//engine/node:node_events.cc": ["dead_leader_awaited"],
            "//engine/core:voter_health.cc": ["free_vote_waits"],
        },
        "//tests/sim/clients:linearizability_test": {
            "//sim/clients:linearizability.cc": ["judge_lets_leases_end_at_once"],
        },
        "//tests/sim/judge:belief_checkers_test": {
            "//sim/checkers:belief_checkers.cc": [
                "judge_lengthens_leases",
                "judge_lets_beliefs_come_back",
            ],
        },
        "//tests/sim/judge:checkers_test": {
            "//sim/checkers:checkers.cc": [
                "judge_allows_a_thousand_times_the_rate",
                "judge_compares_no_beliefs",
                "judge_forgets_the_last_token",
                "judge_ignores_whom_a_vote_was_for",
                "judge_lets_callers_wait",
                "judge_remembers_the_last_leader_only",
                "judge_takes_half_for_a_majority",
            ],
        },
        "//tests/sim/judge:departure_test": {
            "//sim/checkers:departure.cc": ["judge_lets_leavers_keep_their_votes"],
        },
        "//tests/sim/judge:election_checkers_test": {
            "//sim/checkers:election_checkers.cc": ["judge_forgets_the_outgoing_voters"],
        },
        "//tests/sim/judge:grant_order_test": {
            "//sim/checkers:grant_order.cc": [
                "judge_lets_anyone_jump_the_queue",
                "judge_skips_what_is_free",
            ],
        },
        "//tests/sim/judge:judge_test": {
            "//sim/judge:caller_judge.cc": ["judge_drops_what_checkers_say"],
        },
        "//tests/sim/judge:majority_reports_test": {
            "//sim/checkers:majority_reports.cc": ["judge_lets_survivors_be_silent"],
        },
        "//tests/sim/judge:promises_test": {
            "//sim/checkers:promises.cc": ["judge_keeps_the_last_promise_only"],
        },
        "//tests/sim/run:mistakes_test": {
            "//engine/lifecycle:metadata.cc": ["token_lead_is_not_shared"],
            "//engine/core:upgrade.cc": ["upgrade_finalized_at_once"],
        },
        "//tests/sim/run:runner_test": {
            "//sim/faults:link_faults.cc": ["partition_with_one_side"],
            "//sim/world:world.cc": ["pause_that_lets_the_process_run"],
        },
        "//tests/sim/world:clock_test": {
            "//sim/world:clock.cc": ["clock_jumps_when_its_rate_changes"],
        },
        "//tests/sim/world:disk_test": {
            "//sim/world:disk.cc": [
                "crash_keeps_every_save",
                "full_disk_saves",
            ],
        },
        "//tests/sim/world:network_test": {
            "//sim/world:network.cc": [
                "broken_stream_delivers_its_tail",
                "cut_lets_through_what_is_on_its_way",
                "loss_counted_and_not_done",
                "stragglers_come_in_time",
            ],
        },
        "//tests/tools/cli/run:process_tree_test": {
            "//tools/cli/run:proc_entry.cc": [
                "hidden_process_not_signalled",
                "job_found_by_reading_every_process",
            ],
        },
        "//tests/engine/agent:attached_locks_test": {
            "//engine/agent:custodian.cc": ["detached_lock_outlasts_its_cluster"],
            "//engine/agent:shared_leases.cc": [
                "expiry_reported_as_a_move",
                "unreported_detachment_is_ignored",
            ],
        },
        "//tests/engine/agent:custodian_test": {
            "//engine/agent:custody.cc": [
                "promise_ignores_its_confirmation",
                "promise_outlasts_leaving",
            ],
            "//engine/agent:grant_keeper.cc": [
                "clean_up_takes_the_whole_lane",
                "release_without_custody",
            ],
            "//engine/agent:holder_requests.cc": [
                "full_agent_refuses_holders",
                "stranger_adopts_an_orphan",
            ],
            "//engine/agent:shared_leases.cc": ["shared_lease_promised_as_its_anchor"],
            "//engine/agent:waits.cc": [
                "closed_connection_waits_on",
                "retry_takes_another_permit",
            ],
        },
        "//tests/engine/holder:holder_load_test": {
            "//engine/holder:deferred_acquires.cc": ["acquires_crowd_out_renewals"],
        },
        "//tests/engine/holder:lease_holder_test": {
            "//engine/holder:cluster_pin.cc": [
                "holder_changes_its_cluster",
                "unused_agent_chooses_the_cluster",
            ],
            "//engine/holder:lease_holder.cc": [
                "lost_lock_is_renewed",
                "release_given_up_with_its_answer",
                "stranded_lock_is_forgotten",
            ],
            "//engine/holder:lock_search.cc": ["search_ends_at_the_first_agent"],
            "//engine/holder:lease_holder_leases.cc": [
                "immovable_release_is_given_up",
                "job_renews_rarely",
                "release_of_a_job_is_given_up",
                "thin_belief_from_the_reply",
            ],
        },
        "//tests/sim/run:wide_area_test": {
            "//engine/consensus:voters.cc": ["votes_ignore_zones"],
            "//engine/core:leader_placement.cc": ["leader_never_yields"],
            "//engine/requests:leader_path.cc": ["cut_link_gets_no_relay"],
        },
        "//tests/engine/node:leader_path_test": {
            "//engine/requests:leader_path.cc": ["outage_delays_the_next_failover"],
        },
        "//tests/engine/consensus:promptness_test": {
            "//engine/consensus:consensus_votes.cc": ["false_alarm_splits_the_next_vote"],
        },
        "//tests/engine/consensus:zones_test": {
            "//engine/consensus:voters.cc": [
                "unsteady_zone_takes_votes",
                "zone_keeps_a_majority",
            ],
        },
        "//tests/engine/holder:shared_holder_test": {
            "//engine/holder:lease_sharing.cc": ["missing_lock_is_extended"],
            "//engine/holder:shared_lease.cc": ["shared_lease_extends_a_released_lock"],
        },
        "//tests/engine/locks:shared_lease_test": {
            "//engine/locks:lock_table_shared.cc": ["overtaken_renewal_detaches"],
        },
        "//tests/engine/jobs:job_tenure_test": {
            "//engine/jobs:job_tenure.cc": ["resumed_runner_stays_out"],
        },
        "//tests/engine/jobs:scheduler_test": {
            "//engine/jobs:job_tenure.cc": [
                "interrupted_run_is_retried",
                "retry_survives_a_restore",
                "runner_behind_the_record_stays",
                "stuck_runner_keeps_the_lock",
                "trigger_runs_unclaimed",
                "unchecked_clock_runs_a_tick",
            ],
            "//engine/jobs:scheduled_job.cc": ["stepped_clock_is_trusted"],
            "//engine/jobs:tick_plan.cc": ["edit_drops_a_shared_tick"],
        },
        "//tests/engine/node:leader_placement_test": {
            "//engine/core:leader_placement.cc": ["leadership_flaps"],
        },
        "//tests/engine/node:detour_test": {
            "//engine/core:detours.cc": ["parcel_admitted_twice"],
        },
        "//tests/engine/node:departure_test": {
            "//engine/core:node_core.cc": ["cluster_over_while_others_vote"],
        },
        "//tests/engine/node:voter_health_test": {
            "//engine/core:node_core.cc": ["last_vote_left_to_a_silent_voter"],
        },
        "//tests/engine/agent:departures_test": {
            "//engine/agent:member_leave.cc": ["leave_ends_locks_that_can_move"],
        },
        "//tests/io/thin:ending_test": {
            "//io/thin:agent_driver.cc": ["destroyed_client_frees_its_locks"],
        },
        "//tests/tools/simulation:ending_test": {
            "//io/api:work_scope.cc": ["lost_work_succeeds"],
        },
        "//tests/engine/node:request_router_test": {
            "//engine/requests:request_router.cc": [
                "backlog_is_refused_after_its_head",
                "every_copy_appended",
                "quiet_watch_doubts_the_leader",
            ],
        },
        "//tests/engine/locks:lock_table_property_test": {
            "//engine/locks:lock.cc": ["lock_encoded_after_it_has_changed"],
        },
    },
)
