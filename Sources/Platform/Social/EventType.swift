/// The event catalogue: all types of events, with their topics and required fields besides `id` and `type`.
///
/// A new optional field needs no new type, because consumers ignore unknown fields. If a meaning changes, create a new
/// type, for example `post.2`.
public enum EventType: String, CaseIterable, Sendable {
  case post, comment, share, like, unlike, delete, follow, unfollow, mute, unmute
  case edit, unshare, block, unblock, profile
  case accountDeleted = "account_deleted"
  case report, hide, unhide
  case markRead = "mark_read"
  case takeDown = "take_down"
  case restore, suspend, unsuspend, dismiss
  case lock, unlock
  case acceptFollower = "accept_follower"
  case removeFollower = "remove_follower"
  case limitReplies = "limit_replies"
  case muteThread = "mute_thread"
  case unmuteThread = "unmute_thread"
  case dismissSuggestion = "dismiss_suggestion"
  case bookmark, unsave
  case view, click, save, react
  case sessionStarted = "session_started"
  case notificationSent = "notification_sent"
  case cacheRefreshed = "cache_refreshed"
  case jobFailed = "job_failed"

  public var topic: SocialTopic { traits.topic }
}

/// The fields that the catalogue knows.
public enum EventField: String, CaseIterable, Sendable {
  case id, type
  case userID = "user_id"
  case postID = "post_id"
  case targetID = "target_id"
  case repliers, means
  case text, millis, reaction, host, detail
  case name, handle, picture, bio, attachments, visibility, imported
  case appID = "app_id"
  case reason, until
  case statement, erase
  case reporterID = "reporter_id"
  case suspendedAt = "suspended_at"
  case evidence = "gateway_evidence"
  case gatewayStamp = "gateway_stamp"
  case gatewayArrival = "gateway_arrival"
  case keepFollowers = "keep_followers"
}
